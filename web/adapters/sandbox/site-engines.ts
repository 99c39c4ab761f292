import { engines } from 'virtual:engines';
import { EngineLoader } from './engine-loader.ts';

/** One for the page, whose kernel may restart. */
export const engineLoader = new EngineLoader(engines);
