// Replaces structured clone between Node's threads, where it loses file names. A message is a text
// frame, preceded by the bytes of its files.
import { parse, stringify } from 'devalue';
import { isFile, isPicture } from '../../lib/encoding/file-values.ts';
import { inspectValue } from '../../lib/encoding/inspect-value.ts';
import { asBuffer, isBuffer } from '../../lib/encoding/node-buffers.ts';
import { flatten, unflatten, type GraphNode } from '../../lib/encoding/value-graph.ts';

/** The ends trust each other, and the values in a message are checked where they are encoded. */
const rules = { isState: true, dropsClasses: true };
const chunkBytes = 1024 * 1024;

type FileEntry = [
  from: number,
  end: number,
  type: string,
  name: string | undefined,
  lastModified: number | undefined,
];
type PictureEntry = [
  data: Uint8ClampedArray<ArrayBuffer>,
  width: number,
  height: number,
  colorSpace: PredefinedColorSpace,
];

const isInstance = (value: unknown): value is object =>
  Object.prototype.toString.call(value) === '[object Object]' &&
  ![null, Object.prototype].includes(Object.getPrototypeOf(value) as object);

/**
 * `write` resolves when the receiver can take more. The returned function throws synchronously if a
 * message cannot be serialised.
 */
export function messageWriter(
  write: (frame: string | ArrayBuffer) => Promise<void>,
  onError: (error: unknown) => void,
) {
  let queue = Promise.resolve();
  return (message: unknown): void => {
    const files: Blob[] = [];
    let bytes = 0;
    // The library drops an array's named properties, and overflows the stack on a long cycle.
    const inspection = inspectValue(message, rules);
    const form = inspection.isTree ? { message } : { graph: flatten(message, inspection, rules) };
    const text = stringify(form, {
      Buffer: (value: unknown) => isBuffer(value) && new Uint8Array(value),
      File: (value: unknown): FileEntry | false => {
        if (!isFile(value)) return false;
        files.push(value as Blob);
        return [bytes, (bytes += value.size), value.type, value.name, value.lastModified];
      },
      Picture: (value: unknown) =>
        isPicture(value) && [value.data, value.width, value.height, value.colorSpace],
      // As in a structured clone, an instance of a class loses its prototype.
      Instance: (value: unknown) => isInstance(value) && { ...value },
    });
    const send = async () => {
      for (const file of files)
        for (let at = 0; at < file.size; at += chunkBytes)
          await write(await file.slice(at, at + chunkBytes).arrayBuffer());
      await write(text);
    };
    queue = queue.then(send).catch(onError);
  };
}

export function messageReader(
  onMessage: (message: unknown) => void,
): (frame: string | BlobPart) => void {
  let chunks: Blob[] = [];
  return (frame) => {
    if (typeof frame !== 'string') return void chunks.push(new Blob([frame]));
    const content = new Blob(chunks);
    chunks = [];
    const { message, graph } = parse(frame, {
      Buffer: asBuffer,
      File: ([from, end, type, name, lastModified = 0]: FileEntry) =>
        name === undefined
          ? content.slice(from, end, type)
          : new File([content.slice(from, end)], name, { type, lastModified }),
      Picture: ([data, width, height, colorSpace]: PictureEntry) =>
        new ImageData(data, width, height, { colorSpace }),
      Instance: (fields: object) => fields,
    }) as { readonly message?: unknown; readonly graph?: GraphNode[] };
    onMessage(graph === undefined ? message : unflatten(graph, rules));
  };
}
