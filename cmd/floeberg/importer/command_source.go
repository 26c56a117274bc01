package importer

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/cmd/floeberg/importer/hive"
	"github.com/floeberg/floeberg/cmd/floeberg/tables"
	"github.com/floeberg/floeberg/internal/base/usertext"
)

// The environment variables that supply the defaults of --source-token and --source-credential.
const (
	sourceTokenEnv      = "FLOEBERG_SOURCE_TOKEN"
	sourceCredentialEnv = "FLOEBERG_SOURCE_CREDENTIAL"
)

// importSource has the flags that describe the source of an import.
type importSource struct {
	REST
	list string
}

func (s *importSource) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&s.list, "list", "", "file with rows of namespace, table and metadata file, as SQL clients save it; - reads standard input")
	flags.StringVar(&s.Warehouse, "source-warehouse", "", "warehouse or catalog to import (default the source's)")
	flags.StringVar(&s.Token, "source-token", "", "bearer token, or the /PATH of a file with it (default $"+sourceTokenEnv+")")
	flags.StringVar(&s.Credential, "source-credential", "", "ID:SECRET of an OAuth client, or the /PATH of a file with it (default $"+sourceCredentialEnv+")")
	flags.StringVar(&s.TokenURL, "source-oauth-uri", "", "token endpoint for the credential (default URL/v1/oauth/tokens)")
	flags.StringVar(&s.Scope, "source-oauth-scope", "catalog", "scopes to request for the credential, separated by spaces")
	flags.StringVar(&s.SigV4, "source-sigv4", "", "sign requests for a service of AWS, such as glue/eu-central-1, with this machine's AWS credentials")
	flags.StringArrayVar(&s.Headers, "source-header", nil, "header for each request to the source, as NAME=VALUE or NAME=file:///PATH; repeat the flag for more")
}

// open returns the source that the arguments name. It makes no requests yet.
func (s *importSource) open(cmd *cobra.Command, args []string, job *Import) (Source, error) {
	isMetastore := len(args) > 0 && hive.IsURL(args[0])
	switch {
	case job.Unfence && (job.Fence || job.AddFolders):
		return nil, errors.New("--unfence can't be combined with --fence or --add-folders")
	case (job.Fence || job.Unfence) && !isMetastore:
		return nil, errors.New("--fence and --unfence need a Hive metastore, as in thrift://HOST:9083; with another source, stop its writers yourself")
	case (isMetastore || len(args) == 0) && (s.Token+s.Credential+s.TokenURL+s.SigV4 != "" || len(s.Headers) > 0):
		return nil, errors.New("credentials and headers are only for a REST catalog; if a metastore needs Kerberos or a password, use --list")
	case len(args) == 0:
		return s.readList(cmd.InOrStdin())
	case isMetastore:
		timeout := cli.TimeoutOf(cmd)
		if timeout.String() == tables.RegisterTimeout {
			timeout = 0 // the default allows for large metadata files, which a metastore does not send
		}
		c, err := hive.New(args[0], s.Warehouse, timeout)
		return Metastore(c), err
	}
	if err := checkCatalogURL(args[0]); err != nil {
		return nil, err
	}
	s.URL, s.Timeout = args[0], cli.TimeoutOf(cmd)
	if err := readSecrets(&s.REST); err != nil {
		return nil, err
	}
	return s.Connect(cmd.Context())
}

// databaseURL matches the addresses of JDBC catalogs, and of PyIceberg's SQL catalogs.
var databaseURL = regexp.MustCompile(`^(jdbc:|(sqlite|postgres|mysql|mariadb)[\w+]*://)`)

// checkCatalogURL returns an error if text looks like a list file, a database URL or a metastore's address. The import would
// otherwise mistake it for the host of a REST catalog.
func checkCatalogURL(text string) error {
	if info, err := os.Stat(text); err == nil && info.Mode().IsRegular() {
		return fmt.Errorf("expected the URL of a catalog, not a file; for a list, write --list %s", usertext.ShellWord(text))
	}
	if databaseURL.MatchString(text) {
		return errors.New("the import connects to no database: export the result of SELECT * FROM iceberg_tables, and give that file with --list")
	}
	if strings.HasSuffix(text, ":9083") && !strings.Contains(text, "://") {
		return fmt.Errorf("write thrift://%s for a Hive metastore, or http://%[1]s for a REST catalog", text)
	}
	return nil
}

func (s *importSource) readList(in io.Reader) (Source, error) {
	if s.list != "-" {
		file, err := os.Open(usertext.Path(s.list))
		if err != nil {
			return nil, fmt.Errorf("--list: %w", err)
		}
		defer file.Close()
		in = file
	}
	rows, err := ReadList(in, s.Warehouse)
	if err != nil {
		return nil, fmt.Errorf("--list %s: %w", s.list, err)
	}
	return List(rows), nil
}

// readSecrets reads the source's secrets from environment variables, unless a flag already provides a secret. It replaces each
// file:// value with the contents of that file.
func readSecrets(s *REST) error {
	if s.Token+s.Credential+s.SigV4 == "" {
		s.Token, s.Credential = os.Getenv(sourceTokenEnv), os.Getenv(sourceCredentialEnv)
	}
	for n, header := range s.Headers {
		if name, value, ok := strings.Cut(header, "="); ok {
			if err := cli.ReadSecret(&value); err != nil {
				return err
			}
			s.Headers[n] = name + "=" + value
		}
	}
	s.Token, s.Credential = cli.SecretFile(s.Token), cli.SecretFile(s.Credential)
	return errors.Join(cli.ReadSecret(&s.Token), cli.ReadSecret(&s.Credential))
}
