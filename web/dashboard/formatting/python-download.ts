/** The files under `/engines` that a Python job loads. */
export const pythonDownloadMB = 24;
