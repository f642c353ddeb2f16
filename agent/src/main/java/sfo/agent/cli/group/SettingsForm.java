package sfo.agent.cli.group;

import java.time.Instant;
import java.util.EnumMap;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Spec;
import sfo.agent.rules.definition.GroupSetting;

/** Adds an option for each of the given settings to a command. */
final class SettingsForm {
    private final Map<GroupSetting, OptionSpec> options = new EnumMap<>(GroupSetting.class);

    SettingsForm(GroupSetting... settings) {
        for (GroupSetting setting : settings) {
            OptionSpec.Builder option = OptionSpec.builder(setting.option())
                    .type(String.class)
                    .paramLabel(setting.type.label())
                    .description(setting.help + " Default: " + setting.defaultValue + ".");
            options.put(setting, option.build());
        }
    }

    @Spec
    void addTo(CommandSpec command) {
        options.values().forEach(command::addOption);
    }

    /** The validated values of the options on the command line. */
    Map<GroupSetting, String> values(Instant now) {
        Map<GroupSetting, String> values = new EnumMap<>(GroupSetting.class);
        options.forEach((setting, option) -> {
            String text = option.getValue();
            if (text != null) {
                values.put(setting, setting.type.parse(setting.option(), text, now));
            }
        });
        return values;
    }
}
