#!/bin/sh
# Starts the services of compose.yaml, with random keys and with backups. It is safe to repeat.
# Its standard output is the line that connects a shell to the catalog.
set -eu
cd "$(dirname "$0")"
project=${COMPOSE_PROJECT_NAME:-floeberg}

fail() {
	printf '%s\n' "$@" >&2
	exit 1
}

create_keys() {
	volumes=$(docker volume ls --quiet --filter "label=com.docker.compose.project=$project")
	if [ -n "$volumes" ]; then
		fail "The project $project has volumes whose keys are not in $PWD/.env." \
			"Put their .env back. If a compose.yaml with another store made them, they need that file." \
			"To delete them with all their tables, run in another directory: docker compose -p $project down --volumes"
	fi
	admin=$(openssl rand -hex 32)
	secret=$(openssl rand -base64 32)
	store=$(openssl rand -hex 32)
	signing=$(openssl rand -base64 32)
	touch .env
	chmod 600 .env
	cat >>.env <<EOF

CATALOG_ADMIN_KEY=fb_$admin
CATALOG_SECRET_KEY=$secret
STORE_SECRET_KEY=$store
STORE_SIGNING_KEY=$signing
EOF
}

floeberg() {
	docker compose exec -T --env FLOEBERG_KEY node1 /usr/bin/floeberg "$@" </dev/null
}

image=$(docker image ls --quiet floeberg:latest)
[ -n "$image" ] || fail "Docker has no image floeberg: run make image first."
grep -qs '^CATALOG_SECRET_KEY=' .env || create_keys
docker compose up --detach --wait >&2

FLOEBERG_KEY=$(sed -n 's/^CATALOG_ADMIN_KEY=//p' .env)
export FLOEBERG_KEY
# A variable in compose.yaml would override each later "floeberg config set backup-store".
status=$(floeberg cluster status --output json)
case $status in
*'"no-backups"'*) floeberg config set backup-store=s3://lake-backups >&2 ;;
esac

echo "The console is at http://127.0.0.1:8181/ui/. Sign in with the key below, and paste this line into your shell:" >&2
echo "export FLOEBERG_ADDR=http://127.0.0.1:8181 FLOEBERG_KEY=$FLOEBERG_KEY"
