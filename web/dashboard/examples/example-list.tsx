import { sdkExamples } from 'virtual:sdk-examples';
import { CopyButton } from '../components/copy-button.tsx';

/** The origin that the examples use. It is replaced by this site's. */
const placeholderOrigin = 'https://lull.example';

export function ExampleList() {
  return (
    <ul className="examples">
      {sdkExamples.map(({ title, code }, index) => {
        const text = code.replaceAll(placeholderOrigin, location.origin).trimEnd();
        const id = `example-${index}`;
        return (
          <li key={id} className="card stack">
            <div className="between">
              <h2 id={id}>{title}</h2>
              <CopyButton label="Copy" text={text} describedBy={id} />
            </div>
            <pre className="code-read" tabIndex={0} aria-labelledby={id}>
              {text}
            </pre>
          </li>
        );
      })}
    </ul>
  );
}
