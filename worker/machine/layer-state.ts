// The state of the system call layers, which is saved with the machine's.
import { encodePlain } from '../../web/lib/encoding/value-codec.ts';
import { decodeValue } from '../../web/data/values/decode-value.ts';

export interface FileUsage {
  opened: number;
  read: number;
  written: number;
}

/**
 * The clock readings and random bytes of each program, in order, by its position in the command
 * line.
 */
export type Recording = (bigint | Uint8Array)[][];

/** The state of all of a machine's layers. */
export interface LayerState {
  readonly used: Map<string, FileUsage>;
  readonly recording: Recording;
  /** The recording being replayed, and each program's position in it. */
  readonly replays: { readonly recording: Recording; readonly at: number[] } | undefined;
  /**
   * The encoded state of each layer module. Absent until one has any, so that other jobs' snapshots
   * stay as they were.
   */
  moduleStates?: Map<string, Uint8Array>;
}

export const emptyLayerState = (replayed?: Uint8Array): LayerState => ({
  used: new Map(),
  recording: [],
  replays: replayed && { recording: decodeValue(replayed) as Recording, at: [] },
});

export const encodeRecording = (recording: Recording): Uint8Array<ArrayBuffer> =>
  encodePlain(recording);
