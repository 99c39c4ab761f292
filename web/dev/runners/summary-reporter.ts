// A reporter for both Playwright and Vitest that records each test's duration and failure for
// summary.mjs.
import { stripVTControlCharacters } from 'node:util';
import type { TestCase as BrowserTest, TestResult } from '@playwright/test/reporter';
import type { TestCase as UnitTest } from 'vitest/node';
import { record } from './step-records.ts';

function causeOf(message = ''): string {
  const text = stripVTControlCharacters(message).replaceAll(/\s+/g, ' ');
  // A Python traceback names its cause last.
  return text.length > 600 ? `${text.slice(0, 250)} … ${text.slice(-350)}` : text;
}

export default class SummaryReporter {
  /** Playwright; the worker itself records its process, in e2e/playwright.config.ts. */
  onTestBegin({ parent }: BrowserTest, { workerIndex }: TestResult): void {
    // Not the test's own location, which may be in a helper.
    const file = `e2e/${parent.titlePath()[2]}`;
    record({ worker: String(workerIndex), file });
  }

  /** Playwright; the path begins with the root suite and the project. */
  onTestEnd(test: BrowserTest, { duration, error }: TestResult): void {
    record({
      title: test.titlePath().slice(2).join(' > '),
      ms: duration,
      ...(!test.ok() && { failure: causeOf(error?.message) }),
    });
  }

  /** Vitest */
  onTestCaseResult(test: UnitTest): void {
    record({
      title: `${test.module.relativeModuleId} > ${test.fullName}`,
      ms: Math.round(test.diagnostic()?.duration ?? 0),
      ...(!test.ok() && { failure: causeOf(test.result().errors?.[0]?.message) }),
    });
  }
}
