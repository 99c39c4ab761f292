// Recognises the errors of items that may succeed in another browser.
import { stackOverflow } from './interpreter-crash.ts';

/**
 * The start of the error message about a module to which the sandbox cannot add termination polls.
 */
export const unpollablePrefix = 'This browser cannot stop WebAssembly that has';

/** Matches the messages with which JavaScript and compiled programs report a stack overflow. */
const fullStack = /Maximum call stack size exceeded|Stack overflow: the program/;

/**
 * Matches WebKit's message for a module that it refuses, such as one that its polls have made too
 * large.
 */
const refusedModule = /WebAssembly\.Module doesn't (?:parse|validate)/;

export const isBrowserLimit = ({ message }: { readonly message: string }): boolean =>
  message === stackOverflow.message ||
  fullStack.test(message) ||
  refusedModule.test(message) ||
  message.includes(unpollablePrefix);
