package aws_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/base/aws"
)

func TestPartitions(t *testing.T) {
	for _, tc := range []struct{ region, partition, host string }{
		{"eu-central-1", "aws", "s3.eu-central-1.amazonaws.com"},
		{"xx-new-1", "aws", "s3.xx-new-1.amazonaws.com"},
		{"cn-north-1", "aws-cn", "s3.cn-north-1.amazonaws.com.cn"},
		{"eusc-de-east-1", "aws-eusc", "s3.eusc-de-east-1.amazonaws.eu"},
		{"us-gov-west-1", "aws-us-gov", "s3.us-gov-west-1.amazonaws.com"},
		{"us-iso-east-1", "aws-iso", "s3.us-iso-east-1.c2s.ic.gov"},
		{"us-isob-east-1", "aws-iso-b", "s3.us-isob-east-1.sc2s.sgov.gov"},
	} {
		if partition, host := aws.PartitionOf(tc.region).Name, aws.Host("s3", tc.region); partition != tc.partition || host != tc.host {
			t.Errorf("%s is in %s with the host %s", tc.region, partition, host)
		}
		if got := aws.StandardHost(tc.host); got != "s3."+tc.region+".amazonaws.com" {
			t.Errorf("StandardHost(%s) = %s", tc.host, got)
		}
	}
	if got := aws.StandardHost("s3.amazonaws.eu.example"); got != "s3.amazonaws.eu.example" {
		t.Errorf("another store's host became %s", got)
	}
}
