// The contract between the caller's side, which has the function, and the kernel's side, which has
// the parser.
import type { FunctionRole, ModuleCheck } from '../../api/check-module.ts';

export interface AnalysisRequest {
  /** A module, by default one that was made from functions (serialize-function.ts). */
  readonly code: string;
  readonly role: FunctionRole | 'app';
  /** The variables of the scopes around the functions, where the platform reveals them. */
  readonly outerNames: readonly string[];
  /** The user has written the whole module, so it lacks no variables and needs no helpers. */
  readonly isWholeModule?: boolean | undefined;
}

export interface Problem {
  /** The cause and the remedy. */
  readonly message: string;
  /** No call can be trusted. Anything less certain is a warning, because the program may work. */
  readonly isFatal: boolean;
  /** The name that the code uses and donors lack, if that is the problem. */
  readonly missingName?: string;
}

export interface Analysis extends Pick<ModuleCheck, 'taskPositions'> {
  /** Definitions of the transpiler's helpers, to put before the code. Has no line breaks. */
  readonly prelude: string;
  readonly problems: readonly Problem[];
}

export type Analyzer = (request: AnalysisRequest) => Promise<Analysis>;
