// Messages name the option that turns checking off as the SDK spells it. These translate it for the
// other interfaces.

const option = 'redundancy: 1';

export const withOptOutFlag = (message: string): string =>
  message.replaceAll(option, '--redundancy 1');

export const withOptOutControl = (message: string): string =>
  message.replaceAll(option, '“Check the results” turned off');
