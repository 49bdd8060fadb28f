// mdBook highlights each word of a question wherever it occurs, so "How do I" would mark every letter i of a page.
// This keeps only the words that the search uses. It does not change the results or their order.
"use strict";

(() => {
  const results = document.getElementById("mdbook-searchresults");

  function significantWords(text) {
    return elasticlunr.tokenizer(text).map(elasticlunr.trimmer).filter(elasticlunr.stopWordFilter);
  }

  function reduceHighlights(result) {
    const link = result.querySelector("a");
    const url = new URL(link.href);
    const words = significantWords(url.searchParams.get("highlight"));
    url.search = `highlight=${encodeURIComponent(words.join(" "))}`;
    link.href = url;

    const stems = words.map(elasticlunr.stemmer);
    for (const emphasis of result.querySelectorAll(".teaser em")) {
      const stem = elasticlunr.stemmer(emphasis.textContent.toLowerCase());
      if (!stems.some((wanted) => stem.startsWith(wanted))) {
        emphasis.replaceWith(emphasis.textContent);
      }
    }
  }

  new MutationObserver(() => [...results.children].forEach(reduceHighlights)).observe(results, { childList: true });
})();
