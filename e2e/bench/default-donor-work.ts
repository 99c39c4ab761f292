// Jobs whose item is a number of steps. Each step is a fixed computation of milliseconds.
import { compiled } from '../../worker/machine/testing/programs.ts';

export interface StepJob {
  readonly runtime: 'js' | 'python' | 'wasi';
  readonly code: string;
  /** The bytes of the program that `code` names. */
  readonly program?: readonly number[];
}

const python = (setUp: string, step: string): StepJob => ({
  runtime: 'python',
  code: `${setUp}\ndef run(steps):\n    for _ in range(steps): ${step}`,
});
const matrix = 'import numpy as np\na = np.random.default_rng(1).random((200, 200))';

const program = `const text = memory.data(16); let steps = 0, x = 1;
  store<usize>(piece, text); store<u32>(piece + 4, 15); fd_read(0, piece, 1, piece + 8);
  for (let at = text; load<u8>(at) >= 48; at++) steps = 10 * steps + load<u8>(at) - 48;
  for (; steps > 0; steps--) for (let i = 0; i < 10_000_000; i++) x = x * 69069 + 1;
  write(1, x.toString());`;

export const stepJobs = async (): Promise<Record<string, StepJob>> => ({
  js: {
    runtime: 'js',
    code: `const step = (x) => { for (let i = 0; i < 1e7; i++) x = (Math.imul(x, 69069) + 1) | 0; return x; };
      export default (steps) => { let x = 1; while (steps-- > 0) x = step(x); return x; };`,
  },
  numpy: python(matrix, 'np.linalg.svd(a)'),
  python: python('', 'sum(i * i for i in range(100_000))'),
  sklearn: python(
    `${matrix}\nfrom sklearn.ensemble import RandomForestClassifier`,
    'RandomForestClassifier(5, random_state=1).fit(a, a[:, 0] > 0.5)',
  ),
  wasi: { runtime: 'wasi', code: 'steps', program: [...(await compiled(program))] },
});
