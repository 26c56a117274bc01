// Package box runs real Docker, Podman and Kubernetes in a sandbox. It needs Linux, root and cgroups v1.
//
// A box has its own namespaces and cgroups, and a network without a route out. It sees the files of the host, so the host's
// clients run in it. Its machines have further namespaces, and Debian 13 as their root directory. The kernel's global settings
// are read-only for all of them. No image is pulled: tests make stand-ins from installed binaries.
//
// The box isolates cooperating processes. It is not a security boundary.
package box
