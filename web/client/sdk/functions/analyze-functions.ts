// Finds how functions would behave differently on a donor, which has only their source.
import type { Analysis, AnalysisRequest, Problem } from './analysis-types.ts';
import { contextWarnings, freeNameProblem } from './missing-names.ts';
import { ParsedModule } from '../../../data/text/code/parsed-module.ts';
import { argumentsFunction } from '../../../data/text/code/task-passing.ts';
import { checkModule } from '../../api/check-module.ts';
import { helperSourceOf, resemblesSetName, setName } from './transpiler-helpers.ts';

const warning = (message: string): Problem => ({ message, isFatal: false });

export function analyzeFunctions(request: AnalysisRequest): Analysis {
  const { code, role } = request;
  const { refusals, taskPositions } =
    role === 'app' ? { refusals: [], taskPositions: undefined } : checkModule(code, role);
  const { prelude, problems } = request.isWholeModule
    ? { prelude: '', problems: [] }
    : analyzeNames(request);
  const fatal = refusals.map((message) => ({ message, isFatal: true }));
  return { prelude, problems: [...problems, ...fatal], taskPositions };
}

function analyzeNames(request: AnalysisRequest): Analysis {
  let module: ParsedModule;
  try {
    module = new ParsedModule(request.code);
  } catch (error) {
    // Not fatal, because donors may know newer syntax than the parser.
    const message = `The function is not valid on its own: ${String(error)}. Pass a standalone function in strict mode, without \`super\` or private members.`;
    return { prelude: '', problems: [warning(message)] };
  }
  let prelude = '';
  const problems: Problem[] = [];
  for (const [name, uses] of module.freeNames) {
    if (name === argumentsFunction) continue;
    const helper = helperSourceOf(module, name, uses);
    if (helper !== undefined) prelude += `const ${name} = ${helper}; `;
    else if (resemblesSetName(module, name, uses)) {
      prelude += `const ${name} = ${setName}; `;
      problems.push(
        warning(
          `The function calls \`${name}\`, which is taken to be the minified helper of \`keepNames\`. If it is your own function, the results will be wrong: define it inside the function.`,
        ),
      );
    } else {
      const problem = freeNameProblem(module, request, name, uses);
      if (problem !== undefined) problems.push(problem);
    }
  }
  return {
    prelude,
    problems: [...problems, ...[...contextWarnings(module, request)].map(warning)],
  };
}
