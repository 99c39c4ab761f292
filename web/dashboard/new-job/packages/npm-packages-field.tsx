import { useEffect, useRef, useState } from 'react';
import { descriptorOf } from '../../../client/api/runtimes.ts';
import { idOf, packagesIn } from '../../../data/packages/npm-lock.ts';
import { userMessageOf, useDeps } from '../../shell/deps.ts';
import { useDraft } from '../draft/draft-store.ts';
import { bundleDraft } from './bundle-draft.ts';
import { useBundling } from '../submit/bundling-store.ts';
import { PackagesField } from './packages-field.tsx';

/** Shows the npm packages of the draft in the form. A trial or a submission reports its own errors. */
export function NpmPackagesField() {
  const deps = useDeps();
  const { key, draft } = useDraft();
  const bundling = useBundling();
  const [failure, setFailure] = useState<{ readonly of: unknown; readonly message: string }>();
  const updating = useRef<AbortController>(null);
  useEffect(() => () => updating.current?.abort(), []);
  const update = () => {
    const { signal } = (updating.current = new AbortController());
    setFailure(undefined);
    bundleDraft(key, draft, deps, { signal, isUpdate: true }).catch((error: unknown) =>
      setFailure({ of: draft, message: userMessageOf(error) }),
    );
  };
  const packages = [
    ...(draft.runtime === 'js' ? packagesIn(draft.lock) : []),
    ...(descriptorOf(draft.runtime).reducesIn === 'js' ? packagesIn(draft.reduceLock) : []),
  ];
  return (
    <PackagesField
      packages={[...new Map(packages.map((each) => [idOf(each), each])).values()]}
      progress={bundling?.key === key ? bundling.progress : undefined}
      error={failure?.of === draft ? failure.message : undefined}
      onStop={() => bundling?.stop()}
      onUpdate={update}
    />
  );
}
