apiVersion: v2
name: floeberg
description: A highly available Apache Iceberg REST catalog
type: application
version: 0.3.0
# The preStop sleep needs this version.
kubeVersion: ">=1.30.0-0"
