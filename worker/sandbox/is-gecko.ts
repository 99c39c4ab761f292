// Other browsers only claim to be "like Gecko".
export const isGecko = (): boolean => navigator.userAgent.includes('Gecko/');
