// The boot document of simulated tabs. This file must stay as deep below the repository root as the
// bundle (bundle.ts), so that the path works from both.
import { readFileSync } from 'node:fs';

export const bootDocument = readFileSync(new URL('../../public/boot.xml', import.meta.url), 'utf8');
