/// <reference types="node" />
import { join } from 'node:path';
import manifest from '../../../package.json' with { type: 'json' };
import { inputsHash } from '../../terminal/build-inputs.mjs';

/**
 * The version of the packages that the site serves. Its suffix tells builds of one release apart,
 * and starts with a letter because pip would drop the leading zeros of a number.
 */
export const buildVersion = (): string =>
  `${manifest.version}+b${inputsHash(join(import.meta.dirname, '../../..')).slice(0, 8)}`;
