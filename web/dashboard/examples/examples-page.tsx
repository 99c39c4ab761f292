import { lazy, Suspense } from 'react';
import { JobsBreadcrumb } from '../components/jobs-breadcrumb.tsx';
import { Skeleton } from '../components/widgets.tsx';
import { Heading } from '../shell/router.tsx';

// Few visitors open this page, so the examples are loaded lazily.
const ExampleList = lazy(() =>
  import('./example-list.tsx').then((module) => ({ default: module.ExampleList })),
);

/** The SDK examples, with this site's address filled in. */
export function ExamplesPage() {
  return (
    <>
      <div className="page-head">
        <div>
          <JobsBreadcrumb />
          <Heading title="Examples">Use the network from your own code</Heading>
          <p className="mute">
            Any page, notebook or terminal can import this site’s <a href="/sdk.js">sdk.js</a> (
            <a href="/sdk.d.ts">types</a>). Each example runs unchanged.
          </p>
        </div>
      </div>
      <Suspense
        fallback={
          <div className="card">
            <Skeleton lines={10} />
          </div>
        }
      >
        <ExampleList />
      </Suspense>
    </>
  );
}
