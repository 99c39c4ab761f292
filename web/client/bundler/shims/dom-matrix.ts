// Workers have `DOMMatrix`, and graphics packages use it while they load.
import DOMMatrix from '@thednp/dommatrix';

Object.assign(globalThis, { DOMMatrix });
