// Guesses which package on PyPI provides a module, to suggest it to the user.
import { isProjectName } from '../../../data/packages/registry-protocol.ts';
import { packageName } from './requirement.ts';

/** On PyPI, the names of these modules belong to other packages, or to none. */
const knownPackages: ReadonlyMap<string, string> = new Map([
  ['barcode', 'python-barcode'],
  ['docx', 'python-docx'],
  ['dotenv', 'python-dotenv'],
  ['fitz', 'pymupdf'],
  ['jwt', 'pyjwt'],
  ['odf', 'odfpy'],
  ['pdfminer', 'pdfminer-six'],
  ['pptx', 'python-pptx'],
  ['slugify', 'python-slugify'],
]);

/** Undefined if no package can have such a name. */
export function likelyPackageOf(module: string): string | undefined {
  const name = knownPackages.get(module) ?? packageName(module);
  return isProjectName(name) ? name : undefined;
}
