package config

import (
	"net"
	"slices"

	"github.com/floeberg/floeberg/internal/datadir"
)

// imageMarker is an environment variable that the container image sets, so that the node can apply the image's defaults. The image
// can't set the defaults themselves as variables, because variables would override a configuration file.
const imageMarker = "FLOEBERG_IN_IMAGE=true"

// InImage reports whether the node runs in floeberg's container image.
func (c *Config) InImage() bool { return slices.Contains(c.from.Environ, imageMarker) }

// applyImageDefaults replaces the defaults that don't work in a container.
func applyImageDefaults(cfg *Config) {
	// A published port doesn't lead to the container's loopback address.
	if _, given := cfg.own["http-listen"]; !given {
		cfg.HTTP.Listen = "0.0.0.0:8181"
		cfg.values["http-listen"] = cfg.HTTP.Listen
	}
	// A single node can advertise the loopback address, because no other node connects to it.
	alone := cfg.Cluster.Loopback()
	if alone && cfg.HTTP.unspecified() && cfg.HTTP.Advertise == "" {
		_, port, _ := net.SplitHostPort(cfg.HTTP.Listen) // it was checked
		cfg.HTTP.Advertise = net.JoinHostPort("127.0.0.1", port)
	}
	// Each container has a new host name, so take the node id from the data directory. Outside of containers, a new host name may mean
	// a cloned disk, so the node must refuse the directory instead.
	if cfg.NodeID == "" {
		cfg.NodeID, _ = datadir.OwnerOf(cfg.DataDir) // the node reports an error when it claims the directory
	}
}
