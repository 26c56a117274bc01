//go:build long_clients

package conformance_test

import (
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// spark3Job is a script that runs Spark with the settings that floeberg connect prints. The optional variable $ICEBERG selects the version of
// the Iceberg jars. A second catalog uses the settings for remote signing.
const spark3Job = `
floeberg connect spark --version 3.5 > lake.conf
floeberg warehouse update default --delegation remote-signing
floeberg connect spark --version 3.5 | sed -n 's/catalog.floeberg/catalog.signed/p' >> lake.conf
[ -z "$ICEBERG" ] || sed -Ei "/^spark.jars.packages/s/:[0-9.]+/:$ICEBERG/g" lake.conf
spark-sql --properties-file lake.conf --conf spark.sql.catalogImplementation=in-memory -e "
CREATE NAMESPACE floeberg.fleet;
CREATE TABLE floeberg.fleet.ships AS SELECT 'Fram' AS name;
INSERT INTO signed.fleet.ships VALUES ('Maud');
SELECT name FROM signed.fleet.ships ORDER BY name;
CREATE TABLE floeberg.fleet.wrecks AS SELECT 'Endurance' AS name;
SELECT name FROM floeberg.fleet.wrecks;
DROP TABLE floeberg.fleet.wrecks PURGE"`

// TestSpark3 runs Spark 3.5 with its key in the environment, on a warehouse with --s3-encryption.
func TestSpark3(t *testing.T) {
	t.Setenv("MINIO_KMS_SECRET_KEY", "lake:"+base64.StdEncoding.EncodeToString(make([]byte, 32)))
	python := tool(t, "python.sh", "spark/spark3.txt")
	for _, c := range []struct {
		name, iceberg string
		files         int // Iceberg 1.5 deletes the purged table's data file, despite the purge delay.
	}{{"Iceberg 1.5", "1.5.2", 2}, {"printed jars", "", 3}} {
		t.Run(c.name, func(t *testing.T) {
			options := onMinIO(t, 1, "--s3-encryption", "aws:kms", "--s3-kms-key-id", "lake")
			user := newShell(t, cluster.Start(t, options).Nodes[0].URL)
			printed := user.with(javaHome(oldJava(t)), "ICEBERG="+c.iceberg, "PATH="+filepath.Dir(python)+":"+os.Getenv("PATH"),
				"PYSPARK_PYTHON="+python, "SPARK_LOCAL_IP=127.0.0.1", "SPARK_LOCAL_DIRS="+user.folder, "AWS_EC2_METADATA_DISABLED=true",
				"SPARK_SUBMIT_OPTS=-Dspark.ui.enabled=false -Dspark.sql.shuffle.partitions=2 -Dspark.jars.ivy="+t.TempDir()+" "+strings.Join(javaFlags(), " "),
			).run(t, spark3Job)
			if !strings.Contains(printed, "Fram\nMaud\nEndurance\n") {
				t.Errorf("Spark printed:\n%s", printed)
			}
			if files := encryptedDataFiles(t, options.S3); len(files) != c.files {
				t.Errorf("the data files are %q, want %d", files, c.files)
			}
		})
	}
}

// encryptedDataFiles returns the data files in the bucket "lake". It fails the test if one is not encrypted.
func encryptedDataFiles(t *testing.T, s3 *cluster.S3) (files []string) {
	t.Helper()
	store, err := minio.New(strings.TrimPrefix(s3.Endpoint, "http://"), &minio.Options{Creds: credentials.NewStaticV4(s3.AccessKey, s3.SecretKey, ""), Region: s3.Region})
	if err != nil {
		t.Fatal(err)
	}
	for object := range store.ListObjects(t.Context(), "lake", minio.ListObjectsOptions{Recursive: true}) {
		if !strings.HasSuffix(object.Key, ".parquet") {
			continue
		}
		info, err := store.StatObject(t.Context(), "lake", object.Key, minio.StatObjectOptions{})
		if err != nil || info.Metadata.Get("X-Amz-Server-Side-Encryption") != "aws:kms" {
			t.Errorf("%s is not encrypted: %v, %v", object.Key, info.Metadata, err)
		}
		files = append(files, object.Key)
	}
	return files
}
