// Predicates for a job's terminal states, shared by the services, the API and the dashboard.
interface HasState {
  readonly state: string;
}

export const wasStopped = ({ state }: HasState): boolean =>
  state === 'failed' || state === 'cancelled';
export const hasEnded = (job: HasState): boolean => job.state === 'done' || wasStopped(job);
