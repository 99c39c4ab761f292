// Behaviour that the forms with code share.
import type { KeyboardEvent } from 'react';

/** A key handler for a form that only its button may submit. */
export function ignoreEnterInFields(event: KeyboardEvent): void {
  // On a file input, Enter opens the picker.
  const isField = event.target instanceof HTMLInputElement && event.target.type !== 'file';
  if (event.key === 'Enter' && isField) event.preventDefault();
}

/** Opens the sections that have errors, and takes the user to the first error. */
export function revealErrors(form: HTMLElement): void {
  const fields = form.querySelectorAll<HTMLElement>('[aria-invalid=true], [data-wrong=true]');
  const messages = form.querySelectorAll('.hint.wrong');
  for (const each of [...fields, ...messages]) each.closest('details')?.setAttribute('open', '');
  fields[0]?.focus();
  messages[0]?.scrollIntoView({ block: 'nearest' });
}
