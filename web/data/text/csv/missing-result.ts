// The placeholder for a missing result. Separate from the CSV writers, so that /sdk.js does not
// bundle them.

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
