package restore

import (
	"slices"
	"strings"

	"github.com/floeberg/floeberg/fsm/state"
)

// settingTag is the prefix of an entry in state.Restore.LostRules that names a setting. The other entries name masks and filters. Release 0.6
// does not know the prefix, and prints all entries together.
const settingTag = "another value of "

// lostSettings returns the names of the settings that were changed after the restored version. Both lists have the newest version first.
func lostSettings(restored, later []*state.SettingsVersion) (names []string) {
	complete := true
	for _, version := range later {
		if slices.ContainsFunc(restored, func(kept *state.SettingsVersion) bool { return kept.GetId() == version.GetId() }) {
			complete = true
			break
		}
		names = append(names, version.GetChanged()...)
		complete = version.GetVersion() == 1 // a state keeps only the newest versions
	}
	slices.Sort(names)
	names = slices.Compact(names)
	if !complete {
		names = append(names, "possibly others")
	}
	return names
}

// splitLost splits the result of lostChanges into the masks and filters, and the names of settings.
func splitLost(lost []string) (rules, settings []string) {
	for _, entry := range lost {
		if name, isSetting := strings.CutPrefix(entry, settingTag); isSetting {
			settings = append(settings, name)
		} else {
			rules = append(rules, entry)
		}
	}
	return rules, settings
}

// settingsStep returns the instruction for the operator to repeat the lost changes of settings.
func settingsStep(lost []string) string {
	step := "settings that were changed after the restored time went back, which can let former admins in: check floeberg config show, and set them again"
	if len(lost) > 0 {
		step += ". Later backups have changes of " + strings.Join(lost, ", ")
	}
	return step
}
