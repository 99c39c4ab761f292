import { expect, onTestFinished, test, vi } from 'vitest';
import { keepFocus } from './keep-focus.ts';

/** Focuses the element with the id `pressed`. */
function pageWith(html: string): HTMLButtonElement {
  const root = document.body.appendChild(document.createElement('div'));
  onTestFinished(() => root.remove());
  root.innerHTML = html;
  keepFocus(root);
  const pressed = root.querySelector<HTMLButtonElement>('#pressed')!;
  pressed.focus();
  return pressed;
}

const focusMovesTo = (id: string) => vi.waitFor(() => expect(document.activeElement?.id).toBe(id));

test('the focus goes to the button that replaces the focused one', async () => {
  const pressed = pageWith('<button></button><button id="pressed"></button><button></button>');
  pressed.replaceWith(Object.assign(document.createElement('button'), { id: 'new' }));
  await focusMovesTo('new');
});

test('the focus goes to the next row of a list, and then to the empty list', async () => {
  const pressed = pageWith(
    '<ul id="list"><li><button id="pressed"></button></li><li id="next"></li></ul>',
  );
  pressed.parentElement!.remove();
  await focusMovesTo('next');
  document.activeElement!.remove();
  await focusMovesTo('list');
});

test('a button gets the focus back once it is enabled again', async () => {
  const pressed = pageWith('<p id="line"><button id="pressed"></button></p>');
  pressed.disabled = true;
  await focusMovesTo('line');
  pressed.disabled = false;
  await focusMovesTo('pressed');
  expect(pressed.parentElement!.hasAttribute('tabindex')).toBe(false);
});
