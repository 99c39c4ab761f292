// The planners assert their own invariants. Random scripts try to break them.
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { runScenario } from '../../../testing/scheduling/run-scenario.ts';
import { SchedulerScript } from '../../../testing/scheduling/scenario-script.ts';

const name = fc.constantFrom('ann', 'bob', 'cy');
const items = fc
  .tuple(fc.nat(20), fc.nat(19))
  .map(([first, more]) => (more < 5 ? `${first}` : `${first}-${first + more}`));
const time = fc.constantFrom('0ms', '100ms', '400ms', '2s', '70s');
const line = (...words: (string | fc.Arbitrary<string | number>)[]) =>
  fc
    .tuple(...words.map((word) => (typeof word === 'string' ? fc.constant(word) : word)))
    .map((chosen) => chosen.join(''));
const command = fc.oneof(
  line('job ', fc.constantFrom('a', 'b', 'c')),
  line('member ', name, ' workers=', fc.nat(3)),
  line(fc.constantFrom('claim ', 'run ', 'pause '), name, ' ', items),
  line(fc.constantFrom('queue ', 'drop '), items),
  line('done ', name, ' ', items, ' took=', time),
  line(
    'on ',
    name,
    fc.constantFrom(' excluded', ' unallocated', ' fits=1', ' had-long-runs', ' turns=2'),
  ),
  line('wait ', time),
  line(fc.constantFrom('steward ', 'donor '), name),
);
const start = [
  'group ann bob cy',
  'job c checked items=40',
  'job b checkpoints items=40',
  'job a items=40',
];

test('whatever has happened, a steward that has just appended has nothing more to append', () => {
  fc.assert(
    fc.property(fc.array(command, { maxLength: 30, size: 'max' }), (commands) => {
      const ending = ['donor ann bob cy', 'submit ann', 'submit ann', 'submit ann'];
      const output = runScenario([...start, ...commands, ...ending].join('\n'), SchedulerScript);
      expect(output.split('\n').at(-1)).toBe('> ann does nothing');
    }),
    { numRuns: 60 },
  );
});
