// A graph with its legend, and the properties of the selected element.
import { Scan, ZoomIn, ZoomOut } from 'lucide-preact';
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { count, plural } from '../format';
import type { Notice } from '../protocol';
import { Cell } from '../query/table';
import type { GraphElement } from '../values';
import { Chip, IconButton, Note } from '../widgets';
import { Canvas } from './canvas';
import { RESULT_ELEMENTS_MAX, type Subgraph } from './subgraph';

const ZOOM_STEP = 1.4;
const LISTED_MAX = 200;

function tally(names: string[]): [string, number][] {
  const totals = new Map<string, number>();
  for (const name of names) totals.set(name, (totals.get(name) ?? 0) + 1);
  return [...totals].sort((a, b) => b[1] - a[1]).slice(0, LISTED_MAX);
}

function Legend({ graph }: { graph: Subgraph }) {
  const labels = tally([...graph.nodes.values()].flatMap((node) => node.labels));
  const types = tally([...graph.relationships.values()].map(({ type }) => type));
  return (
    <>
      <h3>{plural(graph.nodes.size, 'node')}</h3>
      <div class="chips">
        {labels.map(([name, total]) => <Chip kind="label" name={name} total={total} />)}
      </div>
      <h3>{plural(graph.relationships.size, 'relationship')}</h3>
      <div class="chips">
        {types.map(([name, total]) => <Chip kind="type" name={name} total={total} />)}
      </div>
      <p class="hint">
        Click an element for its properties. Double-click a node for its neighbors. Ctrl and the
        wheel zoom.
      </p>
    </>
  );
}

function Inspector({ element, expand }: { element: GraphElement; expand: () => void }) {
  const isNode = element.kind === 'node';
  const properties = [...element.properties].sort(([a], [b]) => a.localeCompare(b));
  return (
    <>
      <h3>{isNode ? 'Node' : 'Relationship'} <small>{element.id}</small></h3>
      <div class="chips">
        {isNode ? element.labels.map((name) => <Chip kind="label" name={name} />)
          : <Chip kind="type" name={element.type} />}
      </div>
      <dl>
        {properties.slice(0, LISTED_MAX).map(([key, value]) => (
          <div key={key}><dt>{key}</dt><dd><Cell value={value} /></dd></div>
        ))}
      </dl>
      {properties.length > LISTED_MAX && <p class="hint">The table has further properties.</p>}
      {isNode && <button onClick={expand}>Show neighbors</button>}
    </>
  );
}

interface DrawingProps {
  graph: Subgraph;
  linkLength: number;
  /** Runs before the first drawing. */
  prepare?: () => Promise<void>;
  onSelect: (element?: GraphElement) => void;
  /** Handles a double click on a node, and may add to the graph. */
  onOpen: (nodeId: string) => Promise<void> | void;
  /** The side panel. Its argument does the same as a double click. */
  children: (open: (nodeId: string) => void) => ComponentChildren;
}

export function Drawing({ graph, linkLength, prepare, onSelect, onOpen, children }: DrawingProps) {
  const container = useRef<HTMLDivElement>(null);
  const canvas = useRef<Canvas>(null);
  const work = useRef(Promise.resolve());
  const [pending, setPending] = useState(1);
  // One change at a time, because each begins at the positions of the one before it.
  const enqueue = (change: () => Promise<void> | void, originId?: string) => {
    work.current = work.current.then(change).then(() => canvas.current?.update(originId))
      .finally(() => setPending((number) => number - 1));
  };
  const open = (nodeId: string) => {
    setPending((number) => number + 1);
    enqueue(() => onOpen(nodeId), nodeId);
  };
  useEffect(() => {
    canvas.current = new Canvas(container.current!, graph, { linkLength, onSelect, onOpen: open });
    enqueue(() => prepare?.());
    return () => {
      canvas.current?.destroy();
      canvas.current = null;
    };
  }, []);
  // The wheel alone scrolls the page, unless the picture fills it.
  const keepWheel = (event: WheelEvent) => {
    const zooms = event.ctrlKey || event.metaKey || container.current?.closest('.maximized');
    if (!zooms) event.stopPropagation();
  };
  return (
    <div class="picture" aria-busy={pending > 0}>
      <div class="stage" onWheelCapture={keepWheel}>
        <div class="canvas" ref={container} role="img" aria-label="A picture of the graph" />
        {pending > 0 && <span class="spinner" />}
        <div class="zoom">
          <IconButton icon={ZoomIn} label="Zoom in"
            onClick={() => canvas.current?.zoom(ZOOM_STEP)} />
          <IconButton icon={ZoomOut} label="Zoom out"
            onClick={() => canvas.current?.zoom(1 / ZOOM_STEP)} />
          <IconButton icon={Scan} label="Fit" onClick={() => canvas.current?.fit()} />
        </div>
      </div>
      <aside>{children(open)}</aside>
    </div>
  );
}

export function ResultPicture({ graph, cut }: { graph: Subgraph; cut: boolean }) {
  const [selected, setSelected] = useState<GraphElement>();
  const [note, setNote] = useState<string>();
  const report = (loading: Promise<string | undefined>) => loading.then(setNote,
    ({ message }: Notice) => setNote(`Cannot load more of the graph: ${message}`));
  return (
    <>
      {cut && (
        <Note>
          The picture shows only the first {count(RESULT_ELEMENTS_MAX)} elements of the result.
        </Note>
      )}
      <Drawing graph={graph} linkLength={115} prepare={() => report(graph.complete())}
        onSelect={setSelected} onOpen={(id) => report(graph.expand(id))}>
        {(open) => selected ? <Inspector element={selected} expand={() => open(selected.id)} />
          : <Legend graph={graph} />}
      </Drawing>
      {note && <Note>{note}</Note>}
    </>
  );
}
