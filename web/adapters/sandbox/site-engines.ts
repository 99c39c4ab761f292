import { engines } from 'virtual:engines';
import { EngineLoader } from './engine-loader.ts';

/** The page has one engine loader, which outlasts restarts of its kernel. */
export const engineLoader = new EngineLoader(engines);
