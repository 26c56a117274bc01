//go:build containers

package containers

import (
	"crypto/rand"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/box"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
)

// runRelease06 is the "docker run" command from the manual of release 0.6, plus a name for the container.
const runRelease06 = `docker run --detach --name floeberg --read-only --volume floeberg:/var/lib/floeberg --publish 8181:8181 \
  --env FLOEBERG_HTTP_LISTEN=0.0.0.0:8181 --env FLOEBERG_HTTP_ADVERTISE=catalog.example.com:8181 floeberg:0.6`

const catalogIsReady = "curl -fsS -m 5 " + publishedCatalog + "/ready"

func TestImageWithDocker(t *testing.T) {
	testImage(t, "docker", `test "$(docker inspect --format '{{.State.Health.Status}}' floeberg)" = healthy`)
}

// Without systemd, Podman doesn't schedule health checks, so the test runs the check itself.
func TestImageWithPodman(t *testing.T) {
	testImage(t, "podman", "podman healthcheck run floeberg")
}

// testImage writes a row, replaces the container, and reads the row: first on a new volume, then on a volume that release
// 0.6 wrote.
func testImage(t *testing.T, engine, isHealthy string) {
	d := newWorkstation(t)
	paste := func(script string) string {
		t.Helper()
		return d.Run(strings.ReplaceAll(script, "docker ", engine+" "))
	}
	d.With("ENGINE=" + engine).Run(manual.Blocks(t, containersPage, "## Build the image")[0].Text)
	buildImage06(t, d, engine)
	python := pythonInContainer(t, d, "--volumes-from floeberg --user 65532 --network host --env FLOEBERG_ADDR="+publishedCatalog)
	withoutVolume := pythonInContainer(t, d, "--network host --env FLOEBERG_ADDR="+publishedCatalog)
	if engine == "podman" {
		d.CopyToPodman("localhost/client:1")
	}
	blocks := manual.Blocks(t, containersPage, "## Run one node")
	run, getKey, remove := blocks[0].Text, blocks[1].Text, blocks[2].Text

	for _, first := range []string{run, runRelease06} {
		paste(first)
		d.Await("the published port", catalogIsReady)
		if first == run {
			hint := regexp.MustCompile(`docker cp CONTAINER.*`).FindString(paste("docker logs floeberg"))
			wantInOutput(t, paste(strings.Replace(hint, "CONTAINER", "floeberg", 1)), "fb_")
		}
		paste(getKey + withInput(python, openCatalog+`
rows = pa.table({"name": ["growler"]})
catalog.create_namespace("sea")
catalog.create_table("sea.floes", rows.schema).append(rows)`))
		paste(remove)

		paste(run)
		d.Await("the health check", isHealthy)
		refused := paste(getKey + withInput(withoutVolume, openCatalog+`
try:
    catalog.create_table("sea.lost", pa.schema([("name", pa.string())])).append(pa.table({"name": ["bergy bit"]}))
except Exception as error:
    print(error)`))
		wantInOutput(t, refused, "only on the client's disk")
		rows := paste(getKey + withInput(python, openCatalog+`print(catalog.load_table("sea.floes").scan().to_arrow().to_pylist())`))
		wantInOutput(t, rows, "[{'name': 'growler'}]")
		wantInOutput(t, d.Run("curl -sSi "+publishedCatalog+"/v1/default/namespaces"), "401 Unauthorized")
		wantInOutput(t, paste("docker inspect --format '{{.Config.User}}' floeberg"), "65532:65532")
		paste(remove + "docker volume rm floeberg")
	}
}

// buildImage06 builds floeberg:0.6 from the binary and the Containerfile of that release.
func buildImage06(t *testing.T, d *box.Docker, engine string) {
	t.Helper()
	release := cluster.SixthRelease
	root, err := cluster.ModuleRoot()
	if err != nil {
		t.Fatal(err)
	}
	d.Run(fmt.Sprintf("install -D '%s' old/floeberg", release.MustBinary(t)))
	d.Run(fmt.Sprintf("git -c 'safe.directory=*' -C '%s' show %s:deploy/container/Containerfile >old/Dockerfile", root, release.Commit))
	d.Run("BUILDAH_FORMAT=docker " + engine + " build --tag floeberg:0.6 old")
}

// TestImageAsFixture runs the image as the test fixture that docs/containers.md describes, in each of its variants, and runs
// the README's clients against it.
func TestImageAsFixture(t *testing.T) {
	d := newWorkstation(t)
	d.Run("make image")
	d.StandIn("minio", box.Image{Binaries: []string{box.Tool(t, "minio.sh")}, Setup: "mkdir -p data/lake", Changes: []string{"VOLUME /data"}})
	client := d.With("FLOEBERG_ADDR="+publishedCatalog, "FLOEBERG_KEY="+rand.Text())
	withStoreKey := client.With("AWS_ACCESS_KEY_ID=tester", "AWS_SECRET_ACCESS_KEY="+rand.Text())
	withStoreKey.Run(`docker network create ci
docker run --detach --name s3 --network ci --publish 9000:9000 --env MINIO_UPDATE=off --env MINIO_BROWSER=off --env MINIO_CI_CD=on \
  --env MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID --env MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY minio minio server /data`)
	d.Await("MinIO", "curl -fsS http://127.0.0.1:9000/minio/health/cluster")

	command := manual.Blocks(t, containersPage, "## A test fixture for CI")[0].Text
	withoutLine := func(word string) string {
		return regexp.MustCompile(".*"+word+".*\n").ReplaceAllString(command, "")
	}
	inNetwork := pythonInContainer(t, d, "--network ci --env FLOEBERG_ADDR=http://catalog:8181")
	for _, variant := range []struct {
		command string
		client  box.Shell
		python  string
	}{
		{command, client, box.Python(t)},
		{withoutLine("CLIENT_ENDPOINT"), client, inNetwork},
		{withoutLine("STS_ENDPOINT"), withStoreKey, box.Python(t)},
	} {
		withStoreKey.Run(variant.command)
		d.Await("the fixture", catalogIsReady)
		variant.client.Run(withInput(variant.python, readmePython(t)))
		d.Run("docker stop catalog")
		d.Await("the removal of the fixture", "! docker container inspect catalog")
	}
}
