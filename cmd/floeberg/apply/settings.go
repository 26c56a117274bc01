package apply

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
	"github.com/floeberg/floeberg/internal/base/timetext"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/inherit"
	"github.com/floeberg/floeberg/internal/storage/storepath"
)

// settings maps each key of a warehouse's section to a function that returns the canonical form of its value. The keys are the
// flags of "warehouse update".
var settings = map[string]func(value) any{
	"maintenance": readMaintenance, "purge-delay": readDelay, "max-format-version": readFormatVersion, "delegation": readDelegation,
	"read-only": readFlag, "server-planning": readFlag, "share-credentials": readFlag, "own-credentials": readFlag, "path-style": readFlag,
	"endpoint": readText, "region": readText, "sts-endpoint": readText, "sts-role": readText, "sts-external-id": readText, "maintenance-engine": readText,
	"client-defaults": readTable, "client-overrides": readTable,
	"root": func(v value) any { return readLocation(v) }, "allow-locations": func(v value) any { return v.set(readLocation) },
}

// storeOrAddress matches client settings that configure an object store or contain a URL. If such a setting is copied from another cluster, it
// could point clients to that cluster's store or services.
var storeOrAddress = regexp.MustCompile(`"(s3|gcs|adls|client)\.|://`)

// ofStore reports whether a setting is specific to the warehouse's store, and so is valid only for a warehouse with the same root.
func ofStore(key string, v any) bool {
	if strings.HasPrefix(key, "client-") {
		return isEmpty(v) || storeOrAddress.MatchString(format(v))
	}
	return !slices.Contains([]string{"maintenance", "purge-delay", "max-format-version", "delegation", "read-only", "server-planning", "share-credentials"}, key)
}

func settingsOf(wh *management.Warehouse) map[string]any {
	all := map[string]any{
		"maintenance": canonicalParts(wh.Maintenance), "purge-delay": timetext.FormatDuration(time.Duration(wh.PurgeDelaySeconds) * time.Second),
		"max-format-version": wh.MaxFormatVersion, "delegation": string(wh.Delegation), "read-only": wh.ReadOnly, "server-planning": wh.ServerPlanning,
		"share-credentials": wh.ShareCredentials, "client-defaults": wh.ClientDefaults, "root": wh.Root, "allow-locations": wh.AllowedRoots,
		"own-credentials": wh.OwnCredentials, "endpoint": cli.OrEmpty(wh.Endpoint), "region": cli.OrEmpty(wh.Region),
		"sts-endpoint": cli.OrEmpty(wh.STSEndpoint), "sts-role": cli.OrEmpty(wh.STSRole), "sts-external-id": cli.OrEmpty(wh.STSExternalID),
		"client-overrides": wh.ClientOverrides, "maintenance-engine": cli.OrEmpty(wh.MaintenanceEngine),
	}
	if wh.PathStyle || wh.HostStyle || storepath.Scheme(wh.Root) != storepath.SchemeS3 {
		all["path-style"] = wh.PathStyle
	}
	return all
}

// settingRequest returns the request that changes one setting.
func settingRequest(key string, to any) (body management.UpdateWarehouse, _ error) {
	switch key {
	case "allow-locations":
		key = "allowed-roots"
	case "purge-delay":
		delay, _ := timetext.ParseDuration(fmt.Sprint(to))
		key, to = "purge-delay-seconds", int64(delay.Seconds())
	}
	raw, err := json.Marshal(map[string]any{strings.ReplaceAll(key, "-", "_"): to})
	if err == nil {
		err = json.Unmarshal(raw, &body)
	}
	return body, err
}

func readSettings(section value) map[string]any {
	given := map[string]any{}
	for _, key := range sortedKeys(settings) {
		if v := section.get(key); v.raw != nil {
			given[key] = settings[key](v)
		}
	}
	return given
}

func readText(v value) any { return v.text() }
func readFlag(v value) any { return v.flag() }

func readTable(v value) any {
	texts := map[string]string{}
	for key, item := range v.flatten("", map[string]value{}) {
		texts[key] = item.text()
	}
	return texts
}

func readLocation(v value) string {
	location, err := storepath.Canonical(usertext.Location(v.text()))
	if err != nil {
		v.refuse("%w", err)
	}
	return location
}

func readDelay(v value) any {
	delay, err := timetext.ParseDuration(v.scalar())
	if err != nil || delay < 0 {
		v.refuse(`expected a duration such as "7d" or "12h"`)
	}
	return timetext.FormatDuration(delay.Truncate(time.Second))
}

func readFormatVersion(v value) any {
	version, err := strconv.ParseUint(v.scalar(), 10, 32)
	if err != nil {
		v.refuse("expected a format version such as 2, or 0 for any")
	}
	return version
}

func readDelegation(v value) any {
	if !slices.Contains([]string{"vended-credentials", "remote-signing", "none"}, v.text()) {
		v.refuse("expected vended-credentials, remote-signing or none")
	}
	return v.raw
}

func readMaintenance(v value) any {
	parts := v.text()
	if err := checkProperty(inherit.Maintenance, parts); err != nil {
		v.refuse("%w", err)
	}
	return canonicalParts(parts)
}

// canonicalParts normalizes the value of the maintenance setting. It returns "all", "off", or a sorted list such as "compact,expire".
func canonicalParts(text string) string {
	parts := slices.Compact(slices.Sorted(strings.FieldsSeq(strings.ReplaceAll(strings.ToLower(text), ",", " "))))
	return strings.Replace(strings.Join(parts, ","), "compact,expire,manifests,orphans", "all", 1)
}
