#!/usr/bin/env bash
# Pushes the image and the chart of the release in dist/: publish.sh REPOSITORY VERSION ARCH...
set -euo pipefail
cd "$(dirname "$0")/../.."
repository=$1
version=$2
shift 2
image=$repository:$version
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

parts=()
for arch; do
	mkdir "$work/$arch"
	tar -xf dist/floeberg_*_linux_"$arch".tar.gz -C "$work/$arch" --strip-components=1
	make image ENGINE=docker IMAGE="$image-$arch" IMAGE_BINARY="$work/$arch/floeberg" IMAGE_FLAGS="--platform linux/$arch"
	docker push "$image-$arch"
	parts+=("$image-$arch")
done
docker buildx imagetools create --tag "$image" "${parts[@]}"

# Helm finds only versions with three numbers in a registry.
chart_version=$(sed -E 's/^([0-9]+\.[0-9]+)(-|$)/\1.0\2/' <<<"$version")
cp -rL deploy/helm/floeberg "$work/chart"
# The alerts in the archive link to the published manual.
cp "$work/$1/floeberg.rules.yml" "$work/chart"
sed -i "s|^image: .*|image: $image|" "$work/chart/values.yaml"
helm package "$work/chart" --version "$chart_version" --app-version "$version" --destination "$work"
helm push "$work/floeberg-$chart_version.tgz" "oci://$repository/charts"
