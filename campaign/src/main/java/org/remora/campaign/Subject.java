package org.remora.campaign;

import java.util.Set;
import java.util.function.Function;

/**
 * A service that runs can have.
 *
 * @param weight how often it is drawn
 * @param supported those of the features that {@linkplain Feature#needsSupport need support}
 * @param application makes the application of one run
 */
record Subject(
    String name,
    int weight,
    Set<Feature> supported,
    Function<CampaignRun, Application> application) {
  boolean fits(Feature feature, Layout layout) {
    return feature.fits(layout) && (!feature.needsSupport() || supported.contains(feature));
  }
}
