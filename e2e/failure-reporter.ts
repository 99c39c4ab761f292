// A reporter for both Playwright and Vitest that records failed tests for the summary of
// run-tests.mjs.
import { appendFileSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';
import type { TestCase as BrowserTest } from '@playwright/test/reporter';
import type { TestCase as UnitTest } from 'vitest/node';

function record(titles: readonly string[], error = ''): void {
  const file = process.env['FAILED_TESTS'];
  const text = stripVTControlCharacters(error).replaceAll(/\s+/g, ' ');
  // A Python traceback names its cause last.
  const cause = text.length > 600 ? `${text.slice(0, 250)} … ${text.slice(-350)}` : text;
  if (file !== undefined)
    appendFileSync(file, `        ${titles.join(' > ')}\n          ${cause}\n`);
}

export default class FailureReporter {
  /** Playwright; the path begins with the root suite and the project. */
  onTestEnd(test: BrowserTest): void {
    if (!test.ok()) record(test.titlePath().slice(2), test.results.at(-1)?.error?.message);
  }

  /** Vitest */
  onTestCaseResult(test: UnitTest): void {
    if (!test.ok())
      record([test.module.relativeModuleId, test.fullName], test.result().errors?.[0]?.message);
  }
}
