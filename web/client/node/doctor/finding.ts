// The outcome of one of the checks of `lull doctor`.

export interface Finding {
  /** 'warning': jobs can still run. 'skipped': the check does not apply, or cannot be made. */
  readonly status: 'ok' | 'warning' | 'failed' | 'skipped';
  readonly detail: string;
  readonly remedy?: string;
}

export const passed = (detail: string): Finding => ({ status: 'ok', detail });
export const skipped = (detail: string): Finding => ({ status: 'skipped', detail });
export const warning = (detail: string, remedy: string): Finding => ({
  status: 'warning',
  detail,
  remedy,
});
export const failed = (detail: string, remedy: string): Finding => ({
  status: 'failed',
  detail,
  remedy,
});
