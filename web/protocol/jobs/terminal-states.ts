// Predicates for a job's terminal states, shared by the services, the API and the dashboard.
interface HasState {
  readonly state: string;
}

export const wasStopped = ({ state }: HasState): boolean =>
  state === 'failed' || state === 'cancelled';
export const hasEnded = (job: HasState): boolean => job.state === 'done' || wasStopped(job);

/** A cancelled job still takes the results that groups had finished by then. */
export const takesDeliveries = (job: HasState): boolean =>
  !hasEnded(job) || job.state === 'cancelled';
