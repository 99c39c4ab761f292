// Computes an embedding of each sentence with MiniLM, and finds the most similar pairs. The site
// does not ship the model, so the gallery, whose samples run with one click, does not list it.
import type { Sample } from './sample.ts';

const code = `// A model is a folder of shared files. Download these four, from
// https://huggingface.co/Xenova/all-MiniLM-L6-v2/tree/main
// into a folder all-MiniLM-L6-v2, and press "Share a folder":
//   config.json, tokenizer.json, tokenizer_config.json,
//   onnx/model.onnx (90 MB, in a subfolder)
import { pipeline } from '@huggingface/transformers@4';

// Each worker loads the model once, from that folder.
const model = 'Xenova/all-MiniLM-L6-v2';
const extract = await pipeline('feature-extraction', model, { dtype: 'fp32' });

export default async function embed(sentence: string) {
  const { data } = await extract(sentence, { pooling: 'mean', normalize: true });
  return { sentence, vector: data as Float32Array };
}
`;

const reduce = `type Embedded = { sentence: string; vector: Float32Array };

// The vectors have length 1, so their dot product is the cosine of their angle.
function cosine(a: Float32Array, b: Float32Array) {
  let sum = 0;
  for (let i = 0; i < a.length; i++) sum += a[i] * b[i];
  return sum;
}

export default function mostSimilar(all: Embedded[]) {
  const pairs: { similarity: number; first: string; second: string }[] = [];
  all.forEach((a, i) => {
    for (const b of all.slice(i + 1)) {
      const similarity = Math.round(1000 * cosine(a.vector, b.vector)) / 1000;
      if (pairs.length === 8 && similarity <= pairs[7].similarity) continue;
      pairs.push({ similarity, first: a.sentence, second: b.sentence });
      pairs.sort((x, y) => y.similarity - x.similarity).splice(8);
    }
  });
  return { sentences: all.length, pairs };
}
`;

const sentences = `My parcel has not arrived yet.
How do I reset my password?
The app crashes when I open it.
I was charged twice for one order.
Do you ship to Canada?
Please cancel my subscription.
The shoes are too small for me.
When does the shop open on Sundays?
I cannot remember my login details.
There is a duplicate payment on my card.
I am still waiting for my delivery.
Can I exchange these sneakers for a larger size?
The program closes by itself right after it starts.
I want to end my membership.
What are your weekend opening hours?
Is delivery to Toronto possible?`;

export const similarSentences: Sample = {
  id: 'similar-sentences',
  name: 'Similar sentences',
  about: 'Embeddings with transformers.js and MiniLM, a model of 90 MB that you download',
  code,
  reduce,
  args: null,
  wanted: ['config.json', 'tokenizer.json', 'tokenizer_config.json', 'onnx/model.onnx'].map(
    (path) => `all-MiniLM-L6-v2/${path}`,
  ),
  input: { kind: 'lines', text: sentences },
};
