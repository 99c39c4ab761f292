import { expect, test } from 'vitest';
import { pythonError } from './code-validation.ts';

test.each([
  ['def run[T](item: T): pass', true],
  ['try:\n    from fast import run\nexcept ImportError:\n    run = abs', true],
  ['from model import *', true],
  ['"""\ndef run(item):\n"""', false],
  ['from model import (fit)  # run', false],
  ['def main():\n    run = 1', false],
])('%j defines run: %s', (code, defines) => expect(pythonError(code) === null).toBe(defines));
