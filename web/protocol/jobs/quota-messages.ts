// The error messages for a submitter who has reached a job quota.
import { jobsInFlightPerIdentityMax, jobsMax, jobsPerIdentityMax } from '../limits.ts';

export const tooManyActiveJobsMessage = `A submitter can have at most ${jobsInFlightPerIdentityMax} active jobs. Wait for some to finish, or cancel some.`;
export const tooManyJobsMessage = `A submitter can have at most ${jobsPerIdentityMax} jobs, including finished ones. Delete some with \`lull delete\` or on the Jobs page.`;
export const ledgerFullMessage = `The group has reached its limit of ${jobsMax} jobs. Delete some with \`lull delete\` or on the Jobs page.`;
