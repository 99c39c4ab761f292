import { createContext } from 'react';

/** A partial result cannot be saved, because its file would pass for the final one. */
export const IsPartialContext = createContext(false);
