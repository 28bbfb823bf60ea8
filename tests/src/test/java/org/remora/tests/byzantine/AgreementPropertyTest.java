package org.remora.tests.byzantine;

import org.remora.tests.support.Sample;

/** A sample of the random executions of {@link AgreementCampaignTest}. */
@Sample
class AgreementPropertyTest extends AgreementProperties {}
