package engines

import (
	"fmt"
	"strings"

	"github.com/floeberg/floeberg/api/management"
)

const delegationHeader = "header.X-Iceberg-Access-Delegation"

// These instructions make an engine trust an object store's private CA. They are printed before the instructions for the catalog's CA. The
// order matters: the later instructions create trust files from the CAs that are already trusted, so those files include the store's CA
// too.
const (
	pythonStoreCA = "set SSL_CERT_FILE and REQUESTS_CA_BUNDLE to a file with that CA and the public ones."
	systemStoreCA = "add that CA to the system's, with update-ca-certificates or update-ca-trust."
	javaStoreCA   = "run: keytool -importcert -cacerts -storepass changeit -alias store -file store-ca.crt"
)

// delegation returns how the engine gets access to table files. It returns "" if the warehouse is in a local directory.
func (e Engine) delegation(t *Target) (management.Delegation, error) {
	signs := e.signs && t.Store == storeS3
	vends := t.Credentials == management.AccessTemporary || t.Credentials == management.AccessShared && (!e.sessionOnly || t.Store != storeS3)
	switch {
	case t.Store == storeFolder:
		return "", nil
	case t.OwnCredentials:
		return management.DelegateNothing, nil
	case signs && t.Delegation == management.DelegateSigning:
		return management.DelegateSigning, nil
	case vends:
		return management.DelegateCredentials, nil
	case t.Delegation == management.DelegateNothing:
		return management.DelegateNothing, nil
	case signs:
		return management.DelegateSigning, nil
	}
	own := fmt.Sprintf("give %s credentials for the store and run floeberg connect %s --own-credentials", e.Name, e.ID)
	if t.Store != storeS3 {
		return "", fmt.Errorf("the store of warehouse %s makes no credentials for %s. Fix the cause that floeberg warehouse show names, or %s", t.Warehouse, e.Name, own)
	}
	return "", fmt.Errorf("%s needs vended credentials, but warehouse %s has no STS, and %[1]s can't use remote signing. "+
		"Set the STS (for the default warehouse: --s3-sts-endpoint for MinIO, --s3-sts-role for AWS), or %[3]s", e.Name, t.Warehouse, own)
}

// noteStore adds the notes about the store that hold for every engine.
func (d *draft) noteStore() {
	switch {
	case d.Store == storeFolder:
		d.note("Warehouse %s is a directory, so %s must read and write it at the same path as the nodes. "+
			"On another machine, mount the directory, or use an object store: floeberg warehouse create NAME --root s3://BUCKET/PATH", d.Warehouse, d.engine.Name)
	case d.way == management.DelegateNothing:
		d.note("The catalog gives no access to the files: give %s its own credentials for the store.", d.engine.Name)
	}
	if d.Store != storeS3 {
		return
	}
	if endpoint, set := d.Settings[s3Endpoint]; set && endpoint == "" {
		d.note("The warehouse leaves the store's address to its clients: add it to the settings of %s.", d.engine.Name)
	}
	if endpoint := d.Settings[s3Endpoint]; strings.HasPrefix(endpoint, "https:") && !strings.Contains(endpoint, ".amazonaws.com") {
		d.note("If the store's certificate is from a private CA, on each machine of %s first %s", d.engine.Name, d.engine.storeCA)
	}
	// With remote signing, PyIceberg uses s3fs, which honors the encryption setting.
	if encrypts := d.engine.java || d.way == management.DelegateSigning; !encrypts && d.Settings[s3Encryption] != "" {
		d.note("%s ignores the catalog's --s3-encryption: set the bucket's default encryption too.", d.engine.Name)
	}
	if d.Settings[s3Region] == "" {
		d.note("The warehouse names no region: set AWS_REGION in the environment of %s.", d.engine.Name)
	}
}
