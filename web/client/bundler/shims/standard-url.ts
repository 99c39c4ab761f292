// Provides the standard `URL`, as Node has it. Browsers deviate from it: Chromium's accepts a space
// in a host, and escapes `|` in a path.
import { URL as StandardURL, URLSearchParams as StandardParams } from 'whatwg-url';

const BrowserURL = URL;

// URLs of both classes meet in one job, and each must pass for the other.
Object.setPrototypeOf(StandardURL, BrowserURL);
Object.setPrototypeOf(StandardURL.prototype, BrowserURL.prototype);
Object.setPrototypeOf(StandardParams.prototype, URLSearchParams.prototype);
Object.defineProperty(StandardURL, Symbol.hasInstance, {
  value(this: typeof StandardURL, value: object) {
    return (this === StandardURL ? BrowserURL : this).prototype.isPrototypeOf(value);
  },
});

Object.defineProperty(globalThis, 'URL', { value: StandardURL });
