import { expect, test } from 'vitest';
import { runsToAdmit, runsToEvict, type RunTicket } from './run-admission.ts';

const ticket = (id: number, alone = false): RunTicket => ({ id, alone });
const ids = (tickets: readonly RunTicket[]) => tickets.map(({ id }) => id);

test('admits runs up to the limit, in order of arrival', () => {
  expect(
    ids(
      runsToAdmit({ allowed: 3, running: [ticket(1)], waiting: [ticket(2), ticket(3), ticket(4)] }),
    ),
  ).toEqual([2, 3]);
});

test('admits nothing if the limit is 0', () => {
  expect(runsToAdmit({ allowed: 0, running: [], waiting: [ticket(1), ticket(2, true)] })).toEqual(
    [],
  );
});

test('a suspect run waits for all others to end, and is not overtaken', () => {
  const waiting = [ticket(2, true), ticket(3)];
  expect(runsToAdmit({ allowed: 4, running: [ticket(1)], waiting })).toEqual([]);
  expect(ids(runsToAdmit({ allowed: 4, running: [], waiting }))).toEqual([2]);
});

test('admits nothing beside a running suspect', () => {
  expect(runsToAdmit({ allowed: 4, running: [ticket(1, true)], waiting: [ticket(2)] })).toEqual([]);
});

test('evicts the last runs when the limit drops, and all runs at 0', () => {
  const slots = { running: [ticket(1), ticket(2), ticket(3)], waiting: [ticket(4)] };
  expect(ids(runsToEvict({ ...slots, allowed: 1 }))).toEqual([2, 3]);
  expect(ids(runsToEvict({ ...slots, allowed: 0 }))).toEqual([1, 2, 3, 4]);
  expect(runsToEvict({ ...slots, allowed: 3 })).toEqual([]);
});
