// Prints the folder of the wheels that tests use, after downloading them if necessary.
import { wheelsFolder } from '../harness/python-wheels.ts';

console.log(await wheelsFolder());
