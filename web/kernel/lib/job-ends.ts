// Predicates for a job's terminal states, shared by the services, the API and the dashboard.
interface Standing {
  readonly state: string;
}

export const wasStopped = ({ state }: Standing): boolean => state === 'failed' || state === 'cancelled';
export const hasEnded = (job: Standing): boolean => job.state === 'done' || wasStopped(job);
