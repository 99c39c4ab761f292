// Decides which runs get a worker: as many as the donor allows, in the queue's order. A run
// suspected of crashing its process runs alone, because a site's frames share one process and die
// together. That way no run is blamed for another's memory use.

export interface RunTicket {
  readonly id: number;
  readonly alone: boolean;
}

export interface AdmissionState {
  readonly allowed: number;
  /** The one with the most to lose first. */
  readonly running: readonly RunTicket[];
  /** The next one first. */
  readonly waiting: readonly RunTicket[];
}

/** The waiting runs that may start now. */
export function runsToAdmit({ allowed, running, waiting }: AdmissionState): readonly RunTicket[] {
  const started: RunTicket[] = [];
  if (running.some((ticket) => ticket.alone)) return started;
  for (const ticket of waiting) {
    const count = running.length + started.length;
    if (count >= (ticket.alone ? 1 : allowed) || allowed === 0) break;
    started.push(ticket);
    if (ticket.alone) break;
  }
  return started;
}

/**
 * The runs that must stop now: the last ones beyond the limit, or all of them, including waiting
 * ones, if the limit is 0.
 */
export function runsToEvict({ allowed, running, waiting }: AdmissionState): readonly RunTicket[] {
  return allowed === 0 ? [...running, ...waiting] : running.slice(allowed);
}
