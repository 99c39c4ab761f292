import { useState } from 'react';
import { count } from '../../data/text/format.ts';

export interface PackageVersion {
  readonly name: string;
  readonly version: string;
}

const foldedMax = 8;

/** Put first the packages that the code names, because a long list is folded. */
export function PackageList({ packages }: { packages: readonly PackageVersion[] }) {
  const [isWhole, setIsWhole] = useState(false);
  const shown = isWhole ? packages : packages.slice(0, foldedMax);
  return (
    <ul className="package-list sm" aria-label="Packages">
      {shown.map(({ name, version }) => (
        <li key={`${name}@${version}`}>
          {name} <span className="mute">{version}</span>
        </li>
      ))}
      {packages.length > foldedMax && (
        <li className="more">
          <button type="button" className="link" onClick={() => setIsWhole(!isWhole)}>
            {isWhole ? 'Show fewer' : `Show all ${count(packages.length)}`}
          </button>
        </li>
      )}
    </ul>
  );
}
