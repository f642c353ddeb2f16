package sfo.protocol.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NamesTest {
    @ParameterizedTest
    @ValueSource(strings = {"a", "7", "filer_1", "a--b", "NAS01", "nas1.example.com", "Nas-1.Example.COM"})
    void applianceNamesMayBeHostNames(String name) {
        assertThat(Names.appliance("appliance", name)).isEqualTo(name);
        assertThat(new BackupRef(name, 1, 1).appliance()).isEqualTo(name);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", ".", "..", ".a", "a.", "a..b", "-a", "a-", "a-.b", "a/b", "a b", "a=b", "a,b", "a:b", "a*", "a\n"
            })
    void malformedApplianceNamesAreRefused(String name) {
        assertThatThrownBy(() -> Names.appliance("member", name))
                .isInstanceOf(Invalid.class)
                .hasMessageStartingWith("member \"" + name + "\": expected a host name");
    }

    @Test
    void applianceNamesFitInACertificate() {
        assertThat(Names.appliance("appliance", "a".repeat(64))).hasSize(64);
        assertThatThrownBy(() -> Names.appliance("appliance", "a".repeat(65))).hasMessageContaining("at most 64");
    }

    @ParameterizedTest
    @ValueSource(strings = {"NAS01", "nas1.example.com"})
    void groupNamesMayNotBeHostNames(String name) {
        assertThatThrownBy(() -> Names.name("group", name)).isInstanceOf(Invalid.class);
    }
}
