using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Protocol.Tests;

public sealed class RosterFormatTests
{
    private const string Policy = """{ "roles": { "shop": { "publish": ["sales.{name}"], "write": ["shop-*"], "use": ["direct"] } } }""";

    private static readonly byte[] Key = [.. Enumerable.Range(0, 65).Select(index => (byte)index)];
    private static readonly PeerId Id = PeerId.FromPublicKey(Key);
    private static readonly StatementId Parent = new(1, 2);

    private static readonly string InvitationText = new Invitation(
        new(NetworkName.Parse("chain"), Id, new byte[32], [new("ws://hub.example:3000")], "shop-31"), Id, Parent, new byte[32], 1).ToText();

    private static readonly RosterStatement Admission = new RosterStatement(StatementKind.Admit)
    {
        Grant = Parent, Parents = [Parent], Subject = Id, SubjectKey = Key, Name = "shop-31", Roles = ["shop"], Reference = Parent,
    }.Sign(Id, _ => new byte[64]);

    [Fact]
    public void Invitation_is_one_line_that_survives_mail_and_editors()
    {
        Assert.DoesNotContain(InvitationText, char.IsWhiteSpace);
        Assert.True(Invitation.TryParse($"\uFEFF {InvitationText.Insert(70, "\r\n")} \r\n", out Invitation? read, out _));
        Assert.Equal(InvitationText, read.ToText());
        Assert.All(Enumerable.Range(0, InvitationText.Length), length => Assert.False(Invitation.TryParse(InvitationText[..length], out _, out _)));
    }

    [Theory]
    [InlineData("", "a JSON object")]
    [InlineData("{", "not valid JSON")]
    [InlineData("[]", "\"roles\"")]
    [InlineData("{'roles':{},'deny':{}}", "unknown field 'deny'")]
    [InlineData("{'roles':{'a':{},'a':{}}}", "not valid JSON")]
    [InlineData("{'roles':{'admin':{'call':[]}}}", "takes no rules")]
    [InlineData("{'roles':{'a':{'call':'x'}}}", "list of strings")]
    [InlineData("{'roles':{'a':{'call':['{id}']}}}", "unknown placeholder")]
    [InlineData("{'roles':{'a':{'call':['>.x']}}}", "'call' of role 'a'")]
    [InlineData("{'roles':{'a':{'read':['*x']}}}", "not a bucket name")]
    [InlineData("{'roles':{'a':{'use':['all']}}}", "is not one of broadcast")]
    public void Invalid_policy_is_explained(string text, string reason)
    {
        Assert.False(AccessPolicy.TryParse(text.Replace('\'', '"'), out _, out string? error));
        Assert.Contains(reason, error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Category", Fuzz.Category)]
    public void Invitation_parser_never_throws() => Check(Base64Url.DecodeFromChars(InvitationText.Split('.')[1])[..^4], bytes => Invitation.TryParse(
        $"pigeon-invitation-1.{Base64Url.EncodeToString([.. bytes, .. SHA256.HashData(bytes)[..4]])}", out _, out _));

    [Fact]
    [Trait("Category", Fuzz.Category)]
    public void Policy_parser_never_throws() =>
        Check(Encoding.UTF8.GetBytes(Policy), bytes => AccessPolicy.TryParse(Encoding.UTF8.GetString(bytes), out _, out _), rounds: 3000);

    [Fact]
    [Trait("Category", Fuzz.Category)]
    public void Statement_parser_never_throws() => Check(Admission.Encoded.ToArray(), bytes => RosterStatement.Read(bytes) is not null);

    [Fact]
    [Trait("Category", Fuzz.Category)]
    public void Key_parser_never_throws() => Check(
        SignedKey.Create(Id, Id, new byte[32], isAdopted: false, [Parent], _ => new byte[64]).Encoded.ToArray(),
        bytes => SignedKey.Read(bytes) is not null);

    [Fact]
    [Trait("Category", Fuzz.Category)]
    public void Message_parser_never_throws()
    {
        RosterMessage[] messages =
        [
            new RosterMessage.Summary([Parent], [(1, 2)], KnowsReceiver: true, [Key], Key), new RosterMessage.Batch([Key], [Key], HasMore: true),
            new RosterMessage.Redeem(Parent, "key", Key, Key), new RosterMessage.Verdict(Id, RedemptionOutcome.Used, "key", Key),
            new RosterMessage.Poll([Parent], 7), new RosterMessage.Removed(Key), new RosterMessage.Removed(Key) { Grants = [Key] },
            new RosterMessage.Behind([Parent], 7), new RosterMessage.Update("key", 7, Key),
        ];
        foreach (RosterMessage message in messages)
        {
            Check(
                Base64Url.DecodeFromChars((string?)message.ToJson().ToToken()["roster"]),
                bytes => RosterMessage.Read(new(Encoding.UTF8.GetBytes($$"""{"roster":"{{Base64Url.EncodeToString(bytes)}}"}"""))) is not null, 4000);
        }
    }

    // Both outcomes have to occur, or the mutations would not reach the parser.
    private static void Check(byte[] sample, Func<byte[], bool> parse, int rounds = 20_000)
    {
        Assert.True(parse(sample));
        var random = new Random(67);
        rounds = Fuzz.Rounds(rounds);
        int accepted = Enumerable.Range(0, rounds).Count(_ => parse(Mutate(sample, random)));
        Assert.InRange(accepted, 1, rounds - 1);
    }

    private static byte[] Mutate(byte[] bytes, Random random)
    {
        for (int edits = random.Next(1, 4); edits > 0; edits--)
        {
            int start = random.Next(bytes.Length + 1), end = Math.Min(bytes.Length, start + random.Next(3));
            byte[] inserted = random.Next(4) switch
            {
                0 => [],
                1 => [.. Enumerable.Repeat((byte)0xff, random.Next(11))],
                2 => bytes[random.Next(start + 1)..start],
                _ => [.. Enumerable.Range(0, end - start).Select(_ => (byte)random.Next(256))],
            };
            bytes = [.. bytes[..start], .. inserted, .. bytes[end..]];
        }

        return bytes;
    }
}
