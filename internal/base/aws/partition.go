// Package aws knows the partitions of AWS: groups of regions with their own domain and resource names.
package aws

import "strings"

// Partition is a part of AWS that is isolated from the others.
type Partition struct {
	// Name is the second field of an ARN.
	Name string
	// Domain is the suffix of the services' host names, which have the form SERVICE.REGION.DOMAIN.
	Domain string

	regionPrefix string
}

// standard is the default partition. It contains every region that belongs to no other partition.
var standard = Partition{"aws", "amazonaws.com", ""}

var partitions = []Partition{
	{"aws-cn", "amazonaws.com.cn", "cn-"},
	{"aws-eusc", "amazonaws.eu", "eusc-"},
	{"aws-iso", "c2s.ic.gov", "us-iso-"},
	{"aws-iso-b", "sc2s.sgov.gov", "us-isob-"},
	{"aws-iso-e", "cloud.adc-e.uk", "eu-isoe-"},
	{"aws-iso-f", "csp.hci.ic.gov", "us-isof-"},
	{"aws-us-gov", "amazonaws.com", "us-gov-"},
}

// PartitionOf returns the partition of a region, and the standard one for an unknown or empty region.
func PartitionOf(region string) Partition {
	for _, p := range partitions {
		if strings.HasPrefix(region, p.regionPrefix) {
			return p
		}
	}
	return standard
}

// Host returns the host name of a service in a region.
func Host(service, region string) string {
	return service + "." + region + "." + PartitionOf(region).Domain
}

// StandardHost replaces the partition's domain in an AWS host name with the standard one, amazonaws.com. It returns other host
// names unchanged.
func StandardHost(host string) string {
	for _, p := range partitions {
		if name, found := strings.CutSuffix(host, "."+p.Domain); found {
			return name + "." + standard.Domain
		}
	}
	return host
}
