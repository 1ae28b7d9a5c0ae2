import type { RichTextNode } from '@bazaar/contract'
import { type ComponentChildren, h } from 'preact'

/** Shows Markdown that the server has parsed. */
export const RichText = ({ nodes }: { nodes: readonly RichTextNode[] }) => (
  <div class="prose">{nodes.map(renderNode)}</div>
)

function renderNode(node: RichTextNode): ComponentChildren {
  return typeof node === 'string' ? node : h(node.tag, { ...node.attributes }, ...node.children.map(renderNode))
}
