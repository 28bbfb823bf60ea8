package com.example.votes;

import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.remora.group.Group;
import org.remora.group.Replicated;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.annotation.Bean;

/** One member of a group. At the end Spring closes the web server, and then the member with its admin port. */
@SpringBootApplication
public class VotesApplication {
  public static void main(String[] args) {
    SpringApplication.run(VotesApplication.class, args);
  }

  /** Does not wait for the other members, so they may start in any order. */
  @Bean
  Replicated<Votes> member(
      @Value("${remora.group}") String file, @Value("${remora.member}") int number)
      throws IOException {
    return Group.read(Path.of(file)).member(number).start(Votes.SERVICE);
  }

  /** The Byzantine log has no meters. Its figures are on the admin port. */
  @Bean
  MeterBinder logMeters(Replicated<Votes> member) {
    return registry -> member.metrics().ifPresent(meters -> meters.bindTo(registry));
  }

  /** Feeds the actuator's probes. A HealthIndicator has another package in Spring Boot 4. */
  @Bean
  ApplicationAvailabilityBean availability(Replicated<Votes> member) {
    return new ApplicationAvailabilityBean() {
      @Override
      public LivenessState getLivenessState() {
        return member.failure().isEmpty() ? super.getLivenessState() : LivenessState.BROKEN;
      }

      @Override
      public ReadinessState getReadinessState() {
        boolean serves =
            member.log().summary()
                .thenApply(status -> status.health().serves())
                .orTimeout(2, TimeUnit.SECONDS)
                .exceptionally(stoppedOrStalled -> false)
                .join();
        return serves ? super.getReadinessState() : ReadinessState.REFUSING_TRAFFIC;
      }
    };
  }
}
