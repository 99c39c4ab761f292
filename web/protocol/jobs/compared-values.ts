// What of a checked job's results must be equal between donors.
import { pack, slicePacked, unpack, type Packed } from '../../lib/bytes/packed-list.ts';
import { hashOfPacked } from './result-hash.ts';
import { closeDefault, roundValues } from '../verification/rounded-values.ts';
import { withoutReports } from '../verification/without-reports.ts';
import type { JobManifest } from './job-manifest.ts';

const ignoresReports = ({ votes, runtime }: JobManifest) => votes === 3 && runtime === 'python';

/** Whether results agree by their `near` hash, and not by that of their exact bytes. */
export const agreesByNear = (manifest: JobManifest): boolean =>
  manifest.close !== undefined || ignoresReports(manifest);

export function comparedValues(manifest: JobManifest, values: Packed): Packed {
  const essential = ignoresReports(manifest)
    ? unpack(
        pack(
          Array.from(values.ends, (_, i) => withoutReports(slicePacked(values, i, i + 1).bytes)),
        ),
      )!
    : values;
  return manifest.close === undefined ? essential : roundValues(essential, manifest.close);
}

/** Where exact bytes decide, this hash only tells whether they differ in the last digits alone. */
export const nearHashOf = (manifest: JobManifest, values: Packed): string =>
  hashOfPacked(
    agreesByNear(manifest) ? comparedValues(manifest, values) : roundValues(values, closeDefault),
  );
