//go:build containers

package containers

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

const chartOldImage = "registry.example.com/floeberg:old"

// TestChartFromTheLastRelease upgrades the chart and the image of the last release while a client writes. No commit may fail.
func TestChartFromTheLastRelease(t *testing.T) {
	c := startChartCluster(t)
	c.installLastRelease()
	c.createTable()
	id := c.clusterID()

	if !c.upgradeImage() {
		t.Error("commits have failed during the upgrade")
	}

	c.checkSameCluster(id)
}

// TestChartFromTheSixthRelease upgrades the chart and the image of release 0.6. The upgraded pods refuse commits until the last one
// is upgraded, and the status says why. The test then does planned maintenance on all machines while a client writes.
func TestChartFromTheSixthRelease(t *testing.T) {
	c := startChartCluster(t)
	c.installSixthRelease()
	c.createTable()
	id := c.clusterID()

	c.run("echo '  backup-store: s3://lake-backups/floeberg' >>values.yaml") // The chart requires it now.
	c.shell.Start("watcher", "until grep -qs upgrade-required status.json; do floeberg cluster status -o json >status.json || true; sleep 0.2; done")
	c.upgradeImage()
	c.run("grep upgrade-required status.json")
	c.shell.Await("the end of the refusals", `floeberg cluster status -o json | jq -e 'all(.problems[]?; .code != "upgrade-required")'`)

	c.step("drain", func(c *chartCluster) {
		c.underWriter(func() {
			for _, machine := range c.kubernetes.Machines {
				c.drain(machine.Name)
			}
		})
	})
	c.step("volumes", func(c *chartCluster) {
		c.underWriter(func() {
			for _, pod := range []string{"floeberg-0", "floeberg-1", "floeberg-2"} {
				c.replaceVolume(pod)
			}
		})
	})
	c.step("maintenance", func(c *chartCluster) { c.compact("narrow", "2") })

	c.checkSameCluster(id)
}

// checkSameCluster checks that the pods agree, have the table's commits, and still form the cluster with the given id.
func (c *chartCluster) checkSameCluster(id string) {
	c.run("floeberg cluster verify; " + chartTable + "check commits 2")
	if c.clusterID() != id {
		c.t.Error("the pods have bootstrapped another cluster")
	}
}

// upgradeImage follows the manual's upgrade to this checkout's chart and image. No acknowledged commit may be lost. It reports whether
// all commits have succeeded.
func (c *chartCluster) upgradeImage() bool {
	c.run("sed -i 's," + chartOldImage + "," + chartImage + ",' values.yaml")
	allCommitted := c.underWriter(func() { c.paste(c.section("Upgrade the pods")[0]) })
	images := c.run("kubectl -n lake get pods -o jsonpath={..spec.containers..image}")
	if strings.Count(images, chartImage) != 3 {
		c.t.Fatalf("the pods have the images %s", images)
	}
	c.run(chartWriter + "check")
	return allCommitted
}

// unpackRelease puts a release's chart and program into the directory "old", and builds its image. It returns the shell blocks of that
// release's manual.
func (c *chartCluster) unpackRelease(release cluster.Release) (blocks []string) {
	archive := exec.Command("git", "-C", "../../..", "archive", "--prefix=old/", "--output", filepath.Join(c.box.Checkout, "old.tar"),
		release.Commit, "deploy", "docs/"+chartPage)
	out, err := archive.CombinedOutput()
	if err != nil {
		c.t.Fatalf("%v: %s", err, out)
	}
	c.run("tar -xf old.tar; install -D " + release.MustBinary(c.t) + " old/bin/floeberg")
	c.workstation.Run("docker build -f old/deploy/container/Containerfile -t " + chartOldImage + " old/bin")
	c.kubernetes.Load(chartOldImage)

	page := c.shell.Run("cat old/docs/" + chartPage)
	for _, match := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

// installLastRelease installs the last release by following its manual.
func (c *chartCluster) installLastRelease() {
	install := c.unpackRelease(cluster.LastRelease)[0]
	c.writeValues(chartOldImage)
	c.run("cd old; PATH=$PWD/bin:$PATH; cp ../values.yaml .\n" + install)
	c.useService("old/keys")
	c.awaitHealthy()
}

// installSixthRelease installs release 0.6 by following its manual, in which the operator creates the Secrets by hand. It uses the default
// resources, a non-default user and the strictest Pod Security level.
func (c *chartCluster) installSixthRelease() {
	blocks := c.unpackRelease(cluster.SixthRelease)
	install, createKeys, createSecrets := blocks[0], blocks[1], blocks[2]
	c.shell.Write("values.yaml", "image: "+chartOldImage+`
user: 1000660000
group: 2000
settings:
  warehouse: s3://lake/warehouse
  s3-region: eu-central-1
  s3-sts-role: arn:aws:iam::123456789012:role/lake
  s3-endpoint: `+c.store.Endpoint+"\n")
	c.run("cd old; PATH=$PWD/bin:$PATH; cp ../values.yaml .\n" + createKeys +
		"env | grep -E '^(FLOEBERG_S3_[A-Z_]+|AWS_EC2_METADATA_DISABLED)=' >>environment\n" + createSecrets +
		"kubectl label namespace lake pod-security.kubernetes.io/enforce=restricted\n" + install)
	c.useService("old")
	c.awaitHealthy()
}
