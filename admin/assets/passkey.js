// Signs staff in with a passkey, or adds one with an invitation.
(() => {
  const button = document.querySelector("[data-secret]");
  const toBytes = (text) => Uint8Array.from(atob(text.replace(/-/g, "+").replace(/_/g, "/")), (c) => c.charCodeAt(0));
  const toText = (bytes) =>
    btoa(String.fromCharCode(...new Uint8Array(bytes))).replace(/\+/g, "-").replace(/\//g, "_").replace(/=+$/, "");
  const send = async (step, body) => {
    const headers = { "Content-Type": "application/json" };
    const answer = await fetch(`/session/${step}`, { method: "POST", headers, body: JSON.stringify(body) });
    if (!answer.ok) throw new Error((await answer.json()).code);
    return answer.status === 204 ? null : answer.json();
  };
  const json = (credential) => {
    const response = {};
    for (const name of ["clientDataJSON", "attestationObject", "authenticatorData", "signature", "userHandle"]) {
      if (credential.response[name]) response[name] = toText(credential.response[name]);
    }
    return { id: credential.id, rawId: toText(credential.rawId), type: credential.type, response, extensions: {} };
  };
  const act = async () => {
    const invitation = button.dataset.secret;
    const kind = invitation ? "invitation" : "passkey";
    const body = invitation ? { invitation } : {};
    const { id, options } = await send(`${kind}/start`, body);
    const { publicKey } = options;
    publicKey.challenge = toBytes(publicKey.challenge);
    if (publicKey.user) publicKey.user.id = toBytes(publicKey.user.id);
    for (const known of publicKey.excludeCredentials ?? []) known.id = toBytes(known.id);
    const credential = await (invitation ? navigator.credentials.create({ publicKey }) : navigator.credentials.get({ publicKey }));
    await send(`${kind}/finish`, { ...body, id, credential: json(credential) });
    location.assign("/");
  };
  const explain = (error) => {
    const isClosed = error.message === "staff_closed_after_restore";
    document.getElementById("failed").hidden = isClosed;
    document.getElementById("closed").hidden = !isClosed;
  };
  button.addEventListener("click", () => act().catch(explain));
})();
