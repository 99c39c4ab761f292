// Where a store has what its donor has chosen, in the table `meta`.

export const consentKey = 'resources/consent';
export const limitsKey = 'resources/limits';
export const pauseKey = 'resources/pause';

export const choiceKeys: readonly string[] = [consentKey, limitsKey, pauseKey];
