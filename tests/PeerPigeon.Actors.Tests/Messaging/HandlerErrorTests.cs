using Akka.Actor;
using Akka.Event;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>By default, other members learn only the id under which a handler's exception is logged.</summary>
public sealed class HandlerErrorTests : MessagingSpec
{
    private const string Secret = "ceo@globex.example";

    private readonly List<Warning> _warnings = [];
    private readonly TestPeer _till, _office;

    public HandlerErrorTests() : base("akka.loglevel = WARNING\nakka.loggers = []")
    {
        World.System.EventStream.Subscribe(World.System.ActorOf(Props.Create(() => new Listener(_warnings))), typeof(Warning));
        _till = Add("till", mesh => mesh.StatePath = "till");
        _office = Add("office", mesh => mesh.StatePath = "office");
        Pass(15);
    }

    [Fact]
    public void Exception_of_a_request_is_found_by_the_id_that_the_caller_gets()
    {
        _office.Mesh.Handle<int, int>("work", (_, _) => throw new FormatException(Secret));
        Pass(1);

        MeshException error = Fails(MeshErrors.HandlerFailed, () => World.Run(() => _till.Mesh.AskAsync<int>(To.Any, "work", 1)));

        Assert.Null(error.RemoteType);
        AssertOnlyInLog(error.Message);
    }

    [Fact]
    public void Exception_of_a_constructor_is_hidden_and_a_fault_of_the_payload_is_not()
    {
        _office.Mesh.Handle<Account, int>("work", (_, _) => Task.FromResult(0));
        Pass(1);

        AssertOnlyInLog(Refusal(new { Number = 1 }));
        Assert.Contains("'Number'", Refusal(new { Other = 1 }), StringComparison.Ordinal);

        string Refusal(object value) => Fails(MeshErrors.BadContent, () => World.Run(() => _till.Mesh.AskAsync<int>(To.Any, "work", value))).Message;
    }

    [Theory, InlineData(false), InlineData(true)]
    public void Exception_of_a_durable_message_is_found_by_its_reason(bool isBatch)
    {
        if (isBatch)
            _office.Mesh.HandleBatch<int>("work", (_, _) => throw new FormatException(Secret));
        else
            _office.Mesh.Handle<int, int>("work", (_, _) => throw new FormatException(Secret));

        EnqueuedMessage sent = World.Run(() => _till.Mesh.EnqueueAsync(_office.Id, "work", 1, TimeSpan.FromHours(1), new() { MaxAttempts = 1 }));
        Pass(10);

        AssertOnlyInLog(World.Run(() => _till.Mesh.Queue.GetAsync(sent.MessageId)).Reason!);
    }

    private void AssertOnlyInLog(string seen)
    {
        string id = seen.Split(' ')[^1];
        Warning logged = Assert.Single(_warnings, warning => $"{warning.Message}".Contains($"(error id {id})", StringComparison.Ordinal));

        Assert.Contains(Secret, logged.Cause.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, seen, StringComparison.Ordinal);
        Assert.DoesNotContain(nameof(FormatException), seen, StringComparison.Ordinal);
    }

    private sealed class Account(int number)
    {
        public int Number { get; } = number == 0 ? number : throw new FormatException(Secret);
    }

    private sealed class Listener(List<Warning> warnings) : UntypedActor
    {
        protected override void OnReceive(object message) => warnings.Add((Warning)message);
    }
}
