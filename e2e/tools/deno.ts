// Prints the path of the Deno that tests use, after downloading it if necessary.
import { cachedDeno } from '../harness/deno.ts';

console.log((await cachedDeno()).program);
