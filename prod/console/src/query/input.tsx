// The editor, with a field for each parameter that its text uses.
import { PanelLeft, Play } from 'lucide-preact';
import type { RefObject } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Editor } from '../cypher/editor';
import { parameterNames } from '../cypher/lexer';
import type { Schema } from '../schema/load';
import { IconButton } from '../widgets';
import type { Parameters } from './runs';
import { RUN_KEY } from './welcome';

const FIELDS_MAX = 30;

interface InputProps {
  editor: RefObject<Editor | null>;
  schema: Schema;
  parameters: Parameters;
  setParameters: (parameters: Parameters) => void;
  recall: (current: string, step: number) => string;
  onRun: (text: string) => void;
  onSidebar: () => void;
}

export function Input(props: InputProps) {
  const { editor, parameters, setParameters } = props;
  const parent = useRef<HTMLDivElement>(null);
  const [names, setNames] = useState<string[]>([]);
  const latest = useRef(props);
  latest.current = props;
  const run = () => latest.current.onRun(editor.current!.text);
  useLayoutEffect(() => {
    const created = new Editor(parent.current!, {
      schema: () => latest.current.schema,
      onChange: (text) => setNames(text.includes('$') ? parameterNames(text) : []),
      onRun: run,
      onRecall: (step) => created.text = latest.current.recall(created.text, step),
    });
    editor.current = created;
    created.focus();
  }, []);
  return (
    <div class="card input">
      <div class="line">
        <IconButton icon={PanelLeft} label="Graph and history" onClick={props.onSidebar} />
        <div class="editor" ref={parent} />
        <button class="primary" title={RUN_KEY} onClick={run}><Play size={14} />Run</button>
      </div>
      {names.length > 0 && (
        <div class="parameters">
          {names.slice(0, FIELDS_MAX).map((name) => (
            <label key={name}>
              <code class="cypher-parameter">${name}</code>
              <input value={parameters.get(name) ?? ''} placeholder="'text', 42, [1, 2], date()"
                spellcheck={false} autocomplete="off" autocapitalize="off"
                onKeyDown={({ key }) => key === 'Enter' && run()}
                onInput={({ currentTarget: { value } }) =>
                  setParameters(new Map(parameters).set(name, value))} />
            </label>
          ))}
        </div>
      )}
    </div>
  );
}
