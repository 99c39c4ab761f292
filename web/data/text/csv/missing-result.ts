// The placeholders for a missing result or input. Separate from the CSV writers, so that /sdk.js
// does not bundle them.

/** What `job.inputs()` returns for an input that no member holds, as after a cancel. */
export const unknownInput = '(the input can no longer be fetched)';

/** Stands in for an item without a result wherever only its position identifies a line. */
export const missingResult = (index: number) => ({
  index,
  error: {
    name: 'MissingResult',
    message: 'This item has no result.',
    stack: '',
    input: undefined,
  },
  by: [],
  tookMs: 0,
});
