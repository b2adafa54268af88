// Sends the form of a link that fills the cart. Without this script, the shopper presses the button.
(() => {
  const send = () => document.getElementById("fill").submit();
  // A browser may load a page before the shopper has chosen its link.
  if (document.prerendering) document.addEventListener("prerenderingchange", send);
  else send();
})();
