# The deb and the rpm. build.sh runs nfpm in the directory with the files of the archive, dist/NAME.
name: floeberg
arch: ${ARCH}
version: ${PACKAGE_VERSION}
version_schema: none
section: database
maintainer: The floeberg project
description: Highly available Apache Iceberg REST catalog
recommends: [haproxy, keepalived, curl]
contents:
  - {src: floeberg, dst: /usr/bin/floeberg}
  - {src: floeberg.service, dst: /usr/lib/systemd/system/floeberg.service}
  - {src: floeberg-worker.service, dst: /usr/lib/systemd/system/floeberg-worker.service}
  - {src: floeberg-proxy.service, dst: /usr/lib/systemd/system/floeberg-proxy.service}
  - {src: floeberg-proxy.path, dst: /usr/lib/systemd/system/floeberg-proxy.path}
  - {src: floeberg.rules.yml, dst: /usr/share/floeberg/floeberg.rules.yml}
  - {src: floeberg.json, dst: /usr/share/floeberg/floeberg.json}
  - {src: haproxy.cfg, dst: /usr/share/floeberg/haproxy.cfg}
  - {src: keepalived.conf, dst: /usr/share/floeberg/keepalived.conf}
  - {src: haproxy-drop-in.conf, dst: /usr/share/floeberg/haproxy-drop-in.conf}
  - {src: keepalived-drop-in.conf, dst: /usr/share/floeberg/keepalived-drop-in.conf}
  - {src: README.md, dst: /usr/share/doc/floeberg/README.md}
  - {src: CHANGELOG.md, dst: /usr/share/doc/floeberg/CHANGELOG.md}
  - {src: docs/*, dst: /usr/share/doc/floeberg/docs/}
  - {src: man/*.1, dst: /usr/share/man/man1/}
  - {src: completion/floeberg.bash, dst: /usr/share/bash-completion/completions/floeberg}
  - {src: completion/floeberg.fish, dst: /usr/share/fish/vendor_completions.d/floeberg.fish}
  - {src: completion/floeberg.zsh, dst: /usr/share/zsh/vendor-completions/_floeberg, packager: deb}
  - {src: completion/floeberg.zsh, dst: /usr/share/zsh/site-functions/_floeberg, packager: rpm}
  - {dst: /etc/floeberg, type: dir, file_info: {mode: 0750, group: floeberg}}
  # floeberg init rewrites these files, so dpkg would ask about them at upgrades. The deb's scripts copy and purge them.
  - {src: floeberg.toml, dst: /usr/share/floeberg/floeberg.toml}
  - {src: environment, dst: /usr/share/floeberg/environment}
  # rpm never asks, and would rename a file that leaves the package.
  - {src: floeberg.toml, dst: /etc/floeberg/floeberg.toml, packager: rpm, type: config|noreplace, file_info: {mode: 0640, group: floeberg}}
  - {src: environment, dst: /etc/floeberg/environment, packager: rpm, type: config|noreplace, file_info: {mode: 0600}}
  - {dst: /var/lib/floeberg, type: dir, file_info: {mode: 0700, owner: floeberg, group: floeberg}}
scripts:
  preinstall: ../../deploy/package/preinstall.sh
  postinstall: ../../deploy/package/postinstall.sh
  preremove: ../../deploy/package/preremove.sh
  postremove: ../../deploy/package/postremove.sh
deb:
  predepends: [passwd]
rpm:
  buildhost: floeberg
overrides:
  rpm:
    depends: [/usr/sbin/useradd]
