// A wire binding encodes frames as bytes on the control channel. The two ends of a link negotiate
// one by name, in the hello. Buffers bypass it.
import type { Frame } from '../../protocol/transport/frame.ts';

export interface Binding {
  readonly name: string;
  /**
   * The next call may overwrite the returned bytes.
   * @throws Error if the body is nested too deeply or is not plain data
   */
  encode(frame: Frame): Uint8Array;
  /**
   * Returns an untrusted tree, which the session validates against the frame schema, or undefined
   * if the bytes cannot be decoded.
   */
  decode(bytes: Uint8Array): unknown;
}

/**
 * The first of `preferred` that is also in `offered`. Both sides get the same result if both use
 * the dialler's order.
 */
export function chooseBinding(
  preferred: readonly string[],
  offered: readonly string[],
): string | undefined {
  return preferred.find((name) => offered.includes(name));
}
