using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>Describes the problems of a managed network that need an admin, each with its remedy.</summary>
internal static class RosterProblems
{
    /// <returns>None at a member that could not solve them.</returns>
    public static ImmutableArray<string> Of(ManagedNetwork network) =>
        [.. OfAdministration(network).Concat(OfClones(network)).Select(problem => problem.ToString())];

    public static IEnumerable<Diagnosis> OfAdministration(ManagedNetwork network) =>
        OfRecovery(network).Concat(network.Roster.IsAdmin(network.Self) ? OfRoster(network.Review) : []);

    private static IEnumerable<Diagnosis> OfRecovery(ManagedNetwork network)
    {
        if (network.Recovery is not { } recovery)
            yield break;
        IEnumerable<string> admins = recovery.Admins.Select(admin => MemberLabel.Of(admin, network.Access.LastEntryOf(admin)?.Name));
        string first = network.Admission.State == MeshRoster.Admission.Removed ? "this peer has been removed, so" : "start another member, or";
        yield return new(
            $"{string.Join(" and ", admins)} will be removed once this peer has compared its roster with another member, and until then "
            + $"{RosterFiles.RecoveryName} holds the recovery key",
            $"{first} stop this peer and run `pigeon recover` with --force or --last-valid");
    }

    private static IEnumerable<Diagnosis> OfRoster(RosterReview review)
    {
        if (!review.Voided.IsEmpty)
        {
            yield return new(
                $"the removal or demotion of an admin has voided {review.Voided.Length} admissions, role changes, removals or settings",
                "`pigeon repair` lists them, and signs again or dismisses those that you choose");
        }

        Roster roster = review.Roster;
        foreach (FormerMember former in roster.Former.All.Where(one => one.HasStaleRemoval && roster.Former.SuccessorOf(one) is not null))
        {
            yield return new(
                $"an admin has removed {MemberLabel.Of(former.Id, former.Name)} without knowing that it had been replaced",
                $"if its successor was meant, run `pigeon remove {former.Name}`, and otherwise `pigeon queue release {former.Id}`");
        }

        foreach (string name in roster.Members.Where(one => one.SharesName).Select(one => one.Name).Distinct().Order(StringComparer.Ordinal))
            yield return new($"several members are named '{name}', so the name grants nothing", "see `pigeon members`, and remove all but one by id");
        if (review.HasPolicyConflict)
        {
            string effect = PolicyRules.AreEqual(review.Roster.Policy, review.WantedPolicy)
                ? "only what all of them allow is in force"
                : "the one in force may not be the one that is meant";
            yield return new(
                $"policies were set without knowledge of each other, so {effect}", "check `pigeon policy show`, and decide with `pigeon policy set`");
        }
    }

    public static IEnumerable<Diagnosis> OfClones(ManagedNetwork network) => !network.Roster.IsAdmin(network.Self) ? [] :
        network.Clones.Members.Select(network.Roster.Find).OfType<RosterEntry>().OrderBy(member => member.Name, StringComparer.Ordinal)
            .Select(member => new Diagnosis(
                $"member {MemberLabel.Of(member.Id, member.Name)} is cloned: two machines run with copies of its state directory",
                "let one of them deliver its messages, and then give it an empty directory and an invitation of its own"));
}
