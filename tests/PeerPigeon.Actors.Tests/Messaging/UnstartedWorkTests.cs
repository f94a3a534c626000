using Microsoft.FSharp.Control;

namespace PeerPigeon.Actors.Tests;

public sealed class UnstartedWorkTests() : SerializationSpec("akka.loglevel = OFF")
{
    [Fact]
    public void Durable_message_is_not_confirmed_by_a_result_that_would_never_run()
    {
        Start("newtonsoft");
        var calls = 0;
        Receiver.Mesh.Handle<int, object>("sales", (_, _) => Task.FromResult<object>(FSharpAsync.Sleep(++calls)));

        EnqueuedMessage sent = World.Run(() => Sender.Mesh.EnqueueAsync(Receiver.Id, "sales", 1, TimeSpan.FromHours(1)));
        Task receipt = World.Begin(() => Sender.Mesh.WaitForReceiptAsync(sent.MessageId));
        World.WaitUntil(() => calls > 1);

        Assert.False(receipt.IsCompletedSuccessfully);
    }
}
