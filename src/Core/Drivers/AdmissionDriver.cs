using Failover.Core.Membership;

namespace Failover.Core.Drivers;

internal sealed class AdmissionDriver(PeerAdmission admission, IAdmissionHost host)
    : Driver<AdmissionInput, AdmissionEffect>
{
    public PeerAdmission Admission => admission;

    protected override void Step(AdmissionInput input, List<AdmissionEffect> effects)
    {
        admission.Step(input, host.Now, effects);
        host.Stepped(admission);
    }

    protected override void Route(AdmissionEffect effect) => host.Perform(effect);

    protected override void Rest() => host.WakeAdmission(admission.NextDeadline);
}
