// A Python call that raised is a result like any other for donors, so it runs once and nobody is
// blamed. Its submitter accepts it as a failure, with a record that outlives the released result.
import { describeCall } from '../../../data/text/describe-call.ts';
import { decodeValue } from '../../../data/values/decode-value.ts';
import { exceptionOf, raisedKey, type PythonException } from '../../../data/values/python/calls.ts';
import { slicePacked } from '../../../lib/bytes/packed-list.ts';
import type { ResultBlob } from '../../../protocol/jobs/result-blob.ts';
import type { JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { raisedCharsMax, type RaisedCall } from '../../../protocol/jobs/ledger-event.ts';
import type { ItemFailure } from '../../api/types.ts';

/** Every member stores these records, so only the first few of each class have details. */
const detailedPerNameMax = 20;
const detailedMax = 100;
/** The key is within this many bytes of the start, so other results need not be decoded. */
const headBytes = 64;

/** Undefined unless the item is a call that raised. */
export function exceptionIn(
  { runtime, open }: JobManifest,
  blob: ResultBlob,
  index: number,
): PythonException | undefined {
  const at = index - blob.first;
  if (runtime !== 'python' || !open || at < 0 || at >= blob.values.ends.length) return undefined;
  const { bytes } = slicePacked(blob.values, at, at + 1);
  if (!String.fromCharCode(...bytes.subarray(0, headBytes)).includes(raisedKey)) return undefined;
  try {
    return exceptionOf(decodeValue(bytes));
  } catch {
    // The reader reports it as invalid.
    return undefined;
  }
}

export class RaisedCallRecorder {
  readonly #detailed: string[] = [];

  constructor(private readonly readInput: (index: number) => Promise<unknown>) {}

  async record(index: number, { name, message, stack }: PythonException): Promise<RaisedCall> {
    const brief = { name: name.slice(0, raisedCharsMax.name) };
    if (
      this.#detailed.length >= detailedMax ||
      this.#detailed.filter((other) => other === name).length >= detailedPerNameMax
    )
      return brief;
    this.#detailed.push(name);
    const details = {
      call: describeCall(await this.readInput(index), raisedCharsMax.call) ?? '',
      message: message.slice(0, raisedCharsMax.message),
      stack: stack.slice(-raisedCharsMax.stack),
    };
    return { ...brief, details };
  }
}

export const recordedFailure = ({ name, details }: RaisedCall): ItemFailure => ({
  name,
  message: details?.message ?? 'Only the script has the details of these calls.',
  stack: details?.stack ?? '',
  input: details?.call ?? '',
});
