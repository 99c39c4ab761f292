import { expect, test } from 'vitest';
import { controlFragment, parseControlLink } from './control-link.ts';

const secret = 'ab'.repeat(32);
const invite = { key: 'cd'.repeat(32), name: 'Lab & class' };

test.each([undefined, invite])('a link with the invite %j is read back', (given) => {
  const link = { secret, invite: given };
  expect(parseControlLink(controlFragment(link))).toEqual(link);
});

test('a link that was cut off is damaged, and other fragments are none', () => {
  const fragment = controlFragment({ secret, invite });
  for (const length of [20, 76, 100])
    expect(parseControlLink(fragment.slice(0, length))).toBe('damaged');
  expect(parseControlLink(`#join=${invite.key}`)).toBeUndefined();
});
