// Package deploy embeds the shipped configuration files that floeberg uses as templates for a machine's own files.
package deploy

import _ "embed" // for the files below

// HAProxy is haproxy.cfg with example addresses.
//
//go:embed haproxy/haproxy.cfg
var HAProxy string

// Keepalived is keepalived.conf with example addresses.
//
//go:embed keepalived/keepalived.conf
var Keepalived string

// HAProxyDropIn extends the distribution's haproxy.service.
//
//go:embed systemd/haproxy-drop-in.conf
var HAProxyDropIn string

// KeepalivedDropIn extends the distribution's keepalived.service.
//
//go:embed systemd/keepalived-drop-in.conf
var KeepalivedDropIn string
