// For e2e/fixtures/attacks: runs JavaScript after Python has started, because `import js` lets
// Python code reach whatever the engine left behind.
import { js } from '../js.ts';
import python from '../python.ts';
import type { Engine } from '../engine.ts';

const task = { index: 0, args: null, progress: () => undefined, now: () => 0, random: () => 0 };

export default {
  async open(around) {
    const program = await python.open({
      ...around,
      shared: [],
      code: 'def run(item):\n    return item + 1',
    });
    if ((await program.run(1, task)) !== 2) throw new Error('Python has not been started.');
    return js.open(around);
  },
} satisfies Engine;
