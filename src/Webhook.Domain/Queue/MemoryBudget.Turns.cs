namespace Webhook.Domain;

// Large backlogs take turns to send, in the order in which they became due.
public sealed partial class MemoryBudget
{
    private readonly LinkedList<Turn> _line = [];

    /// <summary>The room that is set aside for backlogs whose turn has come, until they have claimed it.</summary>
    private long _granted;

    private void GrantTurns()
    {
        while (_line.First?.Value is { } next && HasRoomToSend(next.Bytes))
        {
            _line.RemoveFirst();
            _granted += next.Bytes;
            next.Grant();
        }
    }

    /// <summary>A backlog's place in line.</summary>
    public sealed class Turn(long bytes, DateTimeOffset requestedAt, Action onGranted)
    {
        internal long Bytes => bytes;

        internal DateTimeOffset RequestedAt => requestedAt;

        internal bool IsGranted { get; private set; }

        internal void Grant()
        {
            IsGranted = true;
            onGranted();
        }
    }

    public sealed partial class Share
    {
        /// <summary>Whether the subscription may start POSTs. It keeps that right for as long as it stays in memory.</summary>
        public bool HasRoom { get; private set; }

        /// <summary>Null unless the backlog is waiting for room. Unloading passes the turn on to the next share.</summary>
        public Turn? Turn { get; set; }

        /// <summary>Whether a backlog of this size must wait for its turn before it is delivered.</summary>
        public bool MustWaitForRoom(long backlogBytes)
        {
            lock (budget._lock)
            {
                return NeedsTurn(backlogBytes) && (budget._line.Count > 0 || !budget.HasRoomToSend(backlogBytes));
            }
        }

        /// <summary>Whether a backlog of this size is large, and its turn has not come.</summary>
        public bool NeedsTurn(long backlogBytes)
        {
            lock (budget._lock)
            {
                return !isExempt && Turn is not { IsGranted: true } && budget.IsLargeOnceScarce(backlogBytes);
            }
        }

        /// <summary>Decides <see cref="HasRoom"/> and calls <see cref="Hold"/> atomically, so no room is given twice.</summary>
        public void ClaimRoom(EventQueue held, int arriving, long windowBytes)
        {
            var bytes = SizeOf(held) + arriving;
            lock (budget._lock)
            {
                _isTransient = MustWaitForRoom(bytes);
                Charge(bytes, windowBytes);
                if (!_isTransient)
                {
                    HasRoom = true;
                    LeaveLine();
                }
            }
        }

        /// <summary>Joins the line, unless the backlog already has a place in it.</summary>
        /// <param name="backlogBytes">The room to set aside.</param>
        /// <param name="now">The current time.</param>
        /// <param name="onGranted">Called once, when <see cref="ClaimRoom"/> is certain to succeed.</param>
        public void WaitForTurn(long backlogBytes, DateTimeOffset now, Action onGranted)
        {
            if (Turn is not null)
            {
                return;
            }

            lock (budget._lock)
            {
                Turn = new Turn(backlogBytes, now, onGranted);
                budget._line.AddLast(Turn);
                budget.GrantTurns();
            }
        }

        /// <summary>Gives up the backlog's place, or the room that was set aside for it.</summary>
        public void LeaveLine()
        {
            if (Turn is null)
            {
                return;
            }

            lock (budget._lock)
            {
                if (Turn.IsGranted)
                {
                    budget._granted -= Turn.Bytes;
                }
                else
                {
                    budget._line.Remove(Turn);
                }

                Turn = null;
                budget.GrantTurns();
            }
        }
    }
}
