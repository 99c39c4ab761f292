/** A place in source code. Lines and columns count from 1. */
export interface Position {
  readonly line: number;
  readonly column: number;
}

export function positionAt(text: string, offset: number): Position {
  const lines = text.slice(0, offset).split(/\r\n?|\n/);
  return { line: lines.length, column: lines.at(-1)!.length + 1 };
}

/** Code that cannot run, with the place where it fails. */
export class CodeError extends Error {
  override readonly name = 'CodeError';

  constructor(
    readonly reason: string,
    readonly position: Position,
  ) {
    super(`Line ${position.line}, column ${position.column}: ${reason}`);
  }
}
