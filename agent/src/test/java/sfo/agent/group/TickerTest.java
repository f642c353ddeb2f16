package sfo.agent.group;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.testkit.typed.Effect;
import akka.actor.testkit.typed.javadsl.BehaviorTestKit;
import akka.actor.testkit.typed.javadsl.TestInbox;
import java.util.List;
import org.junit.jupiter.api.Test;
import sfo.agent.rules.member.core.Input;

class TickerTest {
    @Test
    void oneTimerTicksEveryMember() {
        BehaviorTestKit<Ticker.Command> ticker = BehaviorTestKit.create(Ticker.create());
        List<TestInbox<GroupMember.Command>> members = List.of(TestInbox.create(), TestInbox.create());
        members.forEach(member -> ticker.run(new Ticker.Add(member.getRef())));

        Effect.TimerScheduled<?> timer = ticker.expectEffectClass(Effect.TimerScheduled.class);
        assertThat(ticker.hasEffects()).as("a new member restarts the timer").isFalse();
        ticker.run((Ticker.Command) timer.msg());

        members.forEach(
                member -> assertThat(member.getAllReceived()).containsExactly(new GroupMember.In(new Input.Tick())));
    }
}
