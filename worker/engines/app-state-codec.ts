// The state of a JavaScript app as a snapshot: an encoded value, by the wider rules for states.
import { decode, ExtData } from '@msgpack/msgpack';
import { decodeUnbounded } from '../../web/data/values/decode-value.ts';
import { inspectValue, type Inspection } from '../../web/lib/encoding/inspect-value.ts';
import { unsendableKindOf } from '../../web/lib/encoding/unsendable-values.ts';
import {
  EncodedValue,
  encodeInspected,
  namedExtension,
} from '../../web/lib/encoding/value-codec.ts';
import { flatten, unflatten, type GraphNode } from '../../web/lib/encoding/value-graph.ts';
import { appStateBytesMax } from '../../web/protocol/app-schemas.ts';

const extensionHeads = [0xc7, 0xc8, 0xc9];
const rules = { isState: true, dropsClasses: true };

/** `revives`: the app's own `restore` gives objects their classes back. */
export function inspectState(state: unknown, revives: boolean): Inspection {
  const inspection = inspectValue(state, { ...rules, dropsClasses: revives });
  const { refusal, characters, binary } = inspection;
  const bytes = binary.reduce((sum, { byteLength }) => sum + byteLength, characters);
  return refusal === undefined && bytes > appStateBytesMax
    ? { ...inspection, refusal: `more than ${appStateBytesMax / 2 ** 20} MiB` }
    : inspection;
}

const textIfUnsaveable = (part: unknown) =>
  unsendableKindOf(part, rules.dropsClasses) === undefined ? part : String(part);

/** If the inspection has a refusal, what cannot be saved is replaced by its text. */
export function encodeState(state: unknown, inspection: Inspection): EncodedValue {
  if (inspection.refusal !== undefined) {
    const nodes = flatten(state, inspection, rules, textIfUnsaveable);
    return new EncodedValue(encodeInspected(nodes, 'graph with text'));
  }
  return new EncodedValue(
    inspection.isTree
      ? encodeInspected(state)
      : encodeInspected(flatten(state, inspection, rules), 'graph'),
  );
}

/** `revives`: the state is passed to the app's own `restore`. */
export function decodeState(bytes: Uint8Array, revives: boolean): unknown {
  const extension = extensionHeads.includes(bytes[0]!) ? decode(bytes) : undefined;
  if (extension instanceof ExtData && extension.type === namedExtension) {
    const [kind, nodes] = decodeUnbounded(extension.data as Uint8Array) as [string, GraphNode[]];
    if (kind === 'graph with text' && !revives)
      throw new TypeError(
        'The state contains values that cannot be saved. The new version must export restore, which gets them as text.',
      );
    if (kind === 'graph' || kind === 'graph with text') return unflatten(nodes, rules);
  }
  return decodeUnbounded(bytes);
}
