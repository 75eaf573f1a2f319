'use strict';
// Builds and updates elements. Strings always become text nodes, so data is never parsed as HTML.

const $ = id => document.getElementById(id);
const present = children => children.flat().filter(child => child !== null && child !== undefined);

function h(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value);
    else if (value !== null && value !== undefined) element.setAttribute(name, value);
  }
  element.append(...present(children));
  return element;
}

// Like replaceChildren, but keeps unchanged elements, so that focus, selection, clicks and open menus survive a refresh.
// A kept element keeps its listeners: they must not capture state that its markup does not show.
function update(parent, ...children) {
  const wanted = present(children).map(child => typeof child === 'string' ? new Text(child) : child);
  wanted.forEach((child, index) => {
    const old = parent.childNodes[index];
    if (!old) return parent.append(child);
    if (old.open && child.tagName === 'DETAILS') child.open = true;
    if (old.isEqualNode(child)) return;
    const isSameElement = old.hasChildNodes() && old.tagName !== 'BUTTON' && old.cloneNode().isEqualNode(child.cloneNode());
    if (isSameElement) update(old, ...child.childNodes);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}
