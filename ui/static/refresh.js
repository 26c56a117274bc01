// Refreshes the element "live" of a page every few seconds. If the node does not respond, it says
// so, and goes on with the next node that does.
(() => {
  const silent = document.getElementById('silent');
  if (!document.getElementById('live')) return;
  const pause = 3000;
  let since = null;

  async function refresh() {
    if (document.hidden) return;
    let page;
    try {
      const response = await fetch(location.href, { headers: { 'Floeberg-Refresh': 'true' }, signal: AbortSignal.timeout(8000) });
      if (response.redirected) return location.assign(response.url);
      page = new DOMParser().parseFromString(await response.text(), 'text/html');
      if (!page.getElementById('live')) throw new Error(page.querySelector('.problem')?.textContent ?? response.statusText);
    } catch (problem) {
      since ??= new Date().toLocaleTimeString();
      const reason = problem instanceof TypeError || problem.name === 'TimeoutError' ? '' : ` (${problem.message})`;
      const text = `This node has not responded since ${since}${reason}. This page is out of date. Trying again …`;
      if (silent.textContent !== text) silent.textContent = text;
      silent.hidden = false;
      return nextNode();
    }
    since = null;
    silent.hidden = true;
    update(document.getElementById('live'), page.getElementById('live'));
  }

  // update replaces only what differs, so that focus, selection and scroll positions stay.
  function update(old, fresh) {
    if (old.isEqualNode(fresh)) return;
    const next = [...fresh.childNodes];
    if (next.length && next.length === old.childNodes.length && old.cloneNode().isEqualNode(fresh.cloneNode())) {
      [...old.childNodes].forEach((child, i) => update(child, next[i]));
    } else {
      old.replaceWith(fresh);
    }
  }

  // nextNode opens this page on another node if one responds.
  async function nextNode() {
    for (const link of document.querySelectorAll('a[data-node]')) {
      if (link.origin === location.origin) continue;
      try {
        await fetch(link.origin + '/ui/static/icon.svg', { mode: 'no-cors', cache: 'no-store', signal: AbortSignal.timeout(2000) });
        return location.assign(link.href);
      } catch {
        // It does not respond either.
      }
    }
  }

  (async () => {
    for (;;) {
      await new Promise((next) => setTimeout(next, pause));
      await refresh();
    }
  })();
})();
