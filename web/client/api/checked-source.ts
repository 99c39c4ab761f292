let checkedSource: string | undefined;

/** Skips the check of code whose caller has bundled it, and has checked it while it was loaded. */
export function markSourceChecked(code: string): void {
  checkedSource = code;
}

export const isSourceChecked = (code: unknown): boolean => code === checkedSource;
