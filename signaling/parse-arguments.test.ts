import { expect, test } from 'vitest';
import { parseServerCommand } from './parse-arguments.ts';

test.each([
  { argv: [], port: '1' },
  { argv: ['start'], port: '1' },
  { argv: ['start', '--port', '2'], port: '2' },
  { argv: ['--port=2'], port: '2' },
  { argv: ['start', '--lan'], port: '1', lan: true },
])(
  '$argv starts the server, and a flag overrides the environment',
  ({ argv, port, lan = false }) => {
    expect(parseServerCommand(argv, { PORT: '1', HOST: '::1' })).toEqual({
      kind: 'start',
      environment: { PORT: port, HOST: '::1' },
      lan,
    });
  },
);

test('recognises operator commands from both lull and npm start', () => {
  const command = { kind: 'operator', args: ['deny', 'job', 'f00', '--port'] };
  expect(parseServerCommand(['operator', 'deny', 'job', 'f00', '--port'], {})).toEqual(command);
  expect(parseServerCommand(['start', 'operator', 'deny', 'job', 'f00', '--port'], {})).toEqual(
    command,
  );
});

test('rejects unknown arguments', () => {
  expect(() => parseServerCommand(['start', '--prot', '2'], {})).toThrow('--prot');
  expect(() => parseServerCommand(['start', '8080'], {})).toThrow('8080');
});
