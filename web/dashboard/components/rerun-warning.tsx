import { useSnapshot } from '../shell/deps.ts';

/** For the confirmation of deleting these jobs: a rerun that stays shows their results as its own. */
export function RerunWarning({ deleted }: { deleted: ReadonlySet<string> }) {
  const name = useSnapshot(
    (snapshot) =>
      snapshot.jobs?.find(
        ({ id, manifest: { rerun } }) => rerun && deleted.has(rerun.of) && !deleted.has(id),
      )?.manifest.name,
  );
  return name === undefined ? null : (
    <b>
      The rerun <bdi>{name}</bdi> will lose its earlier results.
    </b>
  );
}
