// The error of a feature that the Python wheel's command line lacks.
import { LullError } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';

export function needsNpmPackage(
  feature: string,
  { LULL_URL = '' }: Environment,
  isInHostingWheel = false,
): LullError {
  const origin = URL.canParse(LULL_URL) ? new URL(LULL_URL).origin : '';
  return new LullError(
    'not-built',
    `${feature} needs Lull's npm package, and only its Python package is installed. ${origin === '' ? "Your site's page " : origin}/examples has the commands that install it.${isInHostingWheel ? ' In a clone, run the command with "npm run lull --". Without Node, install a hosting wheel, whose version ends in ".site".' : ''}`,
  );
}
