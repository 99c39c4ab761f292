// The error messages for a submitter who has reached a job quota.
import { jobsInFlightPerIdentityMax, jobsPerIdentityMax } from '../../limits.ts';

export const tooManyActiveJobsMessage = `A submitter can have at most ${jobsInFlightPerIdentityMax} active jobs. Wait for some to finish, or cancel some.`;
export const tooManyJobsMessage = `A submitter can have at most ${jobsPerIdentityMax} jobs, including finished ones that have not expired. Wait for some to expire.`;
