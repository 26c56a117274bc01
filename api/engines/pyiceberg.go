package engines

import (
	"strconv"

	"github.com/floeberg/floeberg/api/management"
)

// pythonTrust is the Python code that trusts a private CA. It sets environment variables instead of PyIceberg's ssl.cabundle setting, for
// two reasons. The setting does not apply to PyIceberg's signer and object store client, and REQUESTS_CA_BUNDLE overrides the setting.
const pythonTrust = `# Trust the catalog's authority, the public ones, and the system's.
public = os.environ.get("REQUESTS_CA_BUNDLE") or certifi.where()
files = {%s, public, ssl.get_default_verify_paths().cafile}
authorities = b"\n".join(Path(file).read_bytes() for file in files if file)
trusted = tempfile.NamedTemporaryFile(buffering=0)
trusted.write(authorities)
os.environ["REQUESTS_CA_BUNDLE"] = os.environ["SSL_CERT_FILE"] = trusted.name
`

// pythonLogin is the Python code of an auth manager that supplies the saved login token. PyIceberg calls it before each
// request.
const pythonLogin = `
class FloebergLogin(AuthManager):
    """Follows floeberg login, so that a new token needs no restart."""

    asked = float("-inf")

    def auth_header(self):
        if abs(time.time() - self.asked) > 1:
            self.token = subprocess.check_output([%s], text=True).strip()
            self.asked = time.time()
        return "Bearer " + self.token


AuthManagerFactory.register("floeberg-login", FloebergLogin)
`

// pythonFailover adds the timeouts and retries that PyIceberg 0.12 lacks.
//
//   - The timeout doubles with each attempt. The first timeout is short, to give up on a machine without power. The last timeout is long
//     enough for the slowest request. The sum of all timeouts must stay below the 30 minutes for which the catalog remembers an
//     Idempotency-Key.
//   - The catalog stores a conflict under the Idempotency-Key, so a 409 means that all attempts have failed. A 401 or 503 says nothing about
//     earlier attempts.
//   - urllib3's Retry is not used, because it would miss a connection that breaks within the response body.
//   - The code subclasses RestCatalog and overrides _create_session, so that even the first request is retried. If a PyIceberg version lacks
//     that method, the override has no effect.
const pythonFailover = `
class Failover(HTTPAdapter):
    """Retries a request if a machine fails. The key prevents a second commit."""

    def send(self, request, **options):
        change = request.method not in ("GET", "HEAD")
        if change:
            request.headers.setdefault("Idempotency-Key", str(uuid.uuid4()))
        for attempt, pause in enumerate((0, 0.5, 1, 2, 4, 8, 16)):
            time.sleep(pause)
            options["timeout"] = (10, 10 * 2**attempt)
            try:
                response = super().send(request, **options)
                status, body = response.status_code, response.content
            except OSError as error:
                if isinstance(error, SSLError) and attempt > 1 and not change:
                    raise  # No retry fixes a wrong CA.
                problem = error
                continue
            problem = RESTError(f"{status}: {body[:2000].decode(errors='replace')}")
            if status in (408, 429, 500, 502, 503, 504):
                continue
            if change and attempt > 0 and not response.ok and status != 409:
                break  # An earlier attempt may have succeeded.
            return response
        if change:
            raise CommitStateUnknownException(f"The change may have been made: {problem}")
        raise problem


class Floeberg(RestCatalog):
    def _create_session(self, *args, **kwargs):
        session = super()._create_session(*args, **kwargs)
        session.mount(self.properties["uri"], Failover())
        return session

`

// pythonCatalog is the Python code that creates the catalog. Like load_catalog, it merges in the user's own configuration.
const pythonCatalog = `defaults = Config().get_catalog_config("floeberg") or {}  # from .pyiceberg.yaml
catalog = Floeberg("floeberg", **(defaults | settings))`

// followsLogin reports whether the generated code uses the token that "floeberg login" has saved.
func (d *draft) followsLogin() bool { return d.NeedsKey && d.Key == "" && d.TokenCommand != nil }

// noTrailers reports whether the warehouse turns checksum trailers off. Only Java clients read that setting from the catalog, so
// PyIceberg needs its own configuration.
func (d *draft) noTrailers() bool { return d.Settings[s3Chunks] == "false" }

func pyiceberg(d *draft) {
	quote := strconv.QuoteToASCII // Python understands all of Go's escape sequences.
	signing, extras := d.way == management.DelegateSigning, "pyarrow,pyiceberg-core"
	switch {
	case signing:
		extras += ",s3fs"
	case d.Store == storeAzure:
		extras += ",adlfs"
	}
	d.noteCommands("Install PyIceberg:", `pip install "pyiceberg[`+extras+`]"`)
	d.lastNoteIs(StepInstall)
	d.pythonImports()
	if d.private() {
		d.line(pythonTrust, quote(d.CA))
	}
	if d.noTrailers() {
		d.line("# The store refuses checksum trailers.")
		d.line(`os.environ["AWS_REQUEST_CHECKSUM_CALCULATION"] = "when_required"` + "\n")
	}
	if d.followsLogin() {
		d.line(pythonLogin, d.tokenCommand(quote, ", "))
	}
	settings := append([]setting{{"type", "rest"}}, d.catalog()...)
	if signing {
		d.line("# With several threads, PyIceberg 0.12 sends some requests without a signature.")
		d.line(`os.environ["PYICEBERG_MAX_WORKERS"] = "1"` + "\n")
		settings = append(settings, setting{"py-io-impl", "pyiceberg.io.fsspec.FsspecFileIO"})
	}
	d.line(pythonFailover + "\nsettings = {")
	for _, s := range settings {
		d.line("    %s: %s,", quote(s.key), quote(s.value))
	}
	switch {
	case !d.NeedsKey:
	case d.Key != "":
		d.line(`    "token": %s,`, quote(d.Key))
	case d.TokenCommand != nil:
		d.line(`    "auth": {"type": "floeberg-login"},`)
		if signing {
			d.line(`    "token": FloebergLogin().auth_header().split()[1],  # for the signer of PyIceberg 0.10`)
		}
	default:
		d.line(`    "token": %s,`, d.key("os.environ["+quote(keyVariable)+"]"))
	}
	d.line("}\n" + pythonCatalog)
}

func (d *draft) pythonImports() {
	readsKey := d.NeedsKey && d.Key == ""
	if d.private() || d.noTrailers() || d.way == management.DelegateSigning || (readsKey && d.TokenCommand == nil) {
		d.line("import os")
	}
	if d.private() {
		d.line("import ssl\nimport tempfile")
	}
	if d.followsLogin() {
		d.line("import subprocess")
	}
	d.line("import time\nimport uuid")
	if d.private() {
		d.line("from pathlib import Path\n\nimport certifi")
	} else {
		d.line("")
	}
	d.line("from pyiceberg.catalog.rest import RestCatalog")
	if d.followsLogin() {
		d.line("from pyiceberg.catalog.rest.auth import AuthManager, AuthManagerFactory")
	}
	d.line("from pyiceberg.exceptions import CommitStateUnknownException, RESTError")
	d.line("from pyiceberg.utils.config import Config")
	d.line("from requests.adapters import HTTPAdapter")
	d.line("from requests.exceptions import SSLError\n")
}
