// `node:readline`, for the lines of a stream.
import { Readable } from 'node:stream';

async function* linesOf(input: AsyncIterable<Uint8Array | string>): AsyncGenerator<string> {
  const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
  let rest = '';
  for await (const chunk of input) {
    rest += typeof chunk === 'string' ? chunk : decoder.decode(chunk, { stream: true });
    // A final \r may be half of a line break.
    const lines = rest.split(/\r?\n|\r(?!$)/);
    rest = lines.pop()!;
    yield* lines;
  }
  if (rest !== '') yield rest.replace(/\r$/, '');
}

function createInterface({ input }: { readonly input: Readable }): Readable {
  const lines = Readable.from(linesOf(input));
  lines.on('newListener', (type: string, listener: (line: string) => void) => {
    if (type === 'line') lines.on('data', listener);
  });
  return Object.assign(lines, { close: () => void lines.destroy() });
}

export default { createInterface };
