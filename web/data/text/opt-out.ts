// Messages name the option that turns checking off as the SDK spells it. This translates it for the
// command line.

const option = 'redundancy: 1';

export const withOptOutFlag = (message: string): string =>
  message.replaceAll(option, '--redundancy 1');
