// The keys in the table `meta` under which a store keeps its donor's choices.

export const consentKey = 'resources/consent';
export const limitsKey = 'resources/limits';
export const pauseKey = 'resources/pause';

export const choiceKeys: readonly string[] = [consentKey, limitsKey, pauseKey];
