package box

import (
	"crypto/rand"
	"os"
)

// S3 is a MinIO server with the bucket "lake". It accepts any region, and vends credentials for any role.
type S3 struct {
	Endpoint  string
	AccessKey string
	SecretKey string
}

// S3 starts the box's only store. Machines, containers and pods can reach it.
func (b *Box) S3() S3 {
	b.t.Helper()
	const address = Address + ":9000"
	store := S3{Endpoint: "http://" + address, AccessKey: "floeberg", SecretKey: rand.Text()}
	b.check(os.MkdirAll(b.path("s3", "lake"), 0o755))
	server := b.With("MINIO_ROOT_USER="+store.AccessKey, "MINIO_ROOT_PASSWORD="+store.SecretKey, "MINIO_BROWSER=off", "MINIO_UPDATE=off", "MINIO_CI_CD=on")
	server.Start("minio", quote(Tool(b.t, "minio.sh"), "server", "--address", address, b.path("s3")))
	b.Await("MinIO", "curl -fsS "+store.Endpoint+"/minio/health/cluster")
	return store
}
