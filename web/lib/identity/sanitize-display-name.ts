// Sanitises the display name that a user has chosen. It proves nothing, so pages show it in
// quotation marks, with the generated name of the key on hover.
import { isTwoWordName } from './generated-names.ts';
import { plainLine } from './invite-link.ts';

export const displayNameCharsMax = 24;
/** These become apostrophes, because they would seem to close the marks around the name. */
const quotationMarks = /["“”„«»‟]/gu;

/**
 * Reduces a name to one short, harmless line. Returns '' if nothing is left, or if the name looks
 * like someone's two-word name.
 */
export function sanitizeDisplayName(text: string): string {
  const name = plainLine(
    text.normalize('NFC').replaceAll(quotationMarks, "'"),
    displayNameCharsMax,
  );
  return isTwoWordName(name) ? '' : name;
}
